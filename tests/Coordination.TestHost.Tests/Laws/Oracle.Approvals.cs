using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

// Approvals across deployments. A deployment is an operation of its own, so the current build has made all calls and questions since the last check.
internal sealed partial class Oracle
{
    private int checkedCalls;

    public void Held(OpenQuestion question)
    {
        var request = Receipts.First(receipt => receipt.RunId == question.RunId).Request;
        Require(
            request.Channel != installation.KeepsAnswers,
            Law.NoApprovalIsDropped,
            $"The agent of r{request.Number} keeps its answers, yet its step is held: {question.Question}"
        );
        Saw(Outcome.HeldByNewPrompt);
    }

    private void CheckApprovals(View view)
    {
        foreach (var question in view.Questions.Where(one => one.QuestionId.StartsWith("approval:", StringComparison.Ordinal)))
            CheckQuestion(Receipts.First(receipt => receipt.RunId == question.RunId));
        foreach (var call in outside.Calls.Skip(checkedCalls))
        {
            if (call.Target == Target.Bank)
                CheckPayment(RequestOf(call.Request));
            checkedCalls++;
        }

        foreach (var receipt in Receipts.Where(receipt => CentsOf(receipt.Request) is not null && receipt.AnsweredTo is not null))
        {
            Saw(Outcome.RejectedAboveThreshold, !receipt.IsApproved);
            Saw(Outcome.ThresholdMovedDuringApproval, !receipt.IsApproved && CentsOf(receipt.Request) <= receipt.AnsweredTo!.Threshold);
        }
    }

    private void CheckQuestion(Receipt receipt)
    {
        var (request, build) = (receipt.Request, installation.Build);
        Require(
            request.Channel != installation.KeepsAnswers || receipt.AnsweredTo is null,
            Law.NoApprovalIsDropped,
            $"The agent of r{request.Number} keeps its answers, yet asks again."
        );
        if (receipt.AskedBy is not null)
            return;
        Require(!(CentsOf(request) <= build.Threshold), Law.NoCallEvadesItsApproval, $"r{request.Number} asks below the threshold.");
        Put(receipt with { AskedBy = build });
    }

    /// <summary>A call that a person was asked about needs the approval even if the threshold has risen since.</summary>
    private void CheckPayment(Request request)
    {
        if (CentsOf(request) is not { } cents)
            return;
        var receipt = memory.Receipts[request];
        var needsApproval = cents > installation.Build.Threshold || receipt.AskedBy is not null;
        Require(!needsApproval || receipt.IsApproved, Law.NoCallEvadesItsApproval, $"r{request.Number} pays {cents} without an approval.");
        Saw(needsApproval ? Outcome.PaidAboveThreshold : Outcome.PaidBelowThreshold);
    }

    private int? CentsOf(Request request) => request.IsTurn ? request.WishOf(customer).Cents : null;
}
