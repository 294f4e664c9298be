using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Stores a submission's labels, and bounds those of a run. It refuses a label instead of dropping it, because operators rely on finding every run that has one.</summary>
internal static class RunLabels
{
    /// <summary>The labels of one run: its own, the inherited ones, and those of joined submissions.</summary>
    public const int Limit = 64;

    /// <summary>Adds the submission's own labels to the run that it starts or joins. Their order keeps concurrent submissions from deadlocking.</summary>
    public static void Add(SubmitRun submission, Guid runId, RunDelivery delivery)
    {
        foreach (var label in (submission.Labels ?? []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
            delivery.Work.Execute(LabelTable.Add(runId, delivery.Cause.Tenant, label));
    }

    /// <summary>Returns why the submission cannot add its labels to those of a run, which it joins or inherits from. It reads nothing if the submission has none.</summary>
    public static async ValueTask<Problem?> ProblemAsync(SubmitRun submission, Guid runId, RunDelivery delivery)
    {
        if (submission.Labels is not { Count: > 0 } own)
            return null;
        var stored = await delivery.Work.QueryAsync(LabelTable.Of(runId), row => row.Text("label"), delivery.Token);
        var added = own.Except(stored, StringComparer.Ordinal).Count();
        return added == 0 || stored.Count + added <= Limit
            ? null
            : new Problem
            {
                Code = ReasonCode.ContractInvalid,
                Path = "labels",
                Message = $"A run can have at most {Limit} labels. The submission adds {added} to the {stored.Count} of run {runId}.",
            };
    }
}
