using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Decides whether a person must approve a tool's call. The history records each verdict, so a deployment that changes the predicate affects only later calls.
/// A call without a recorded verdict:
/// 1. needs approval if the step has asked about an equal one;
/// 2. needs none if an earlier build has begun it;
/// 3. is otherwise judged by the predicate.
/// </summary>
internal sealed class ApprovalGate : IApprovalGate
{
    private const string Needed = "needed";
    private const string NotNeeded = "not needed";

    private readonly AIFunction function;
    private readonly EffectSession session;
    private readonly StepQuestions questions;
    private readonly QuestionTerms terms = new();
    private readonly ApprovalPredicate? predicate;

    /// <param name="function">The tool's function.</param>
    /// <param name="approval">Null for a tool that needs none in this build.</param>
    /// <param name="session">The attempt's effects.</param>
    /// <param name="questions">The attempt's questions.</param>
    /// <exception cref="ArgumentException">The approval is invalid, or does not fit the function.</exception>
    public ApprovalGate(AIFunction function, ToolApproval? approval, EffectSession session, StepQuestions questions)
    {
        (this.function, this.session, this.questions) = (function, session, questions);
        if (approval is not null)
        {
            predicate = new ApprovalPredicate(approval.When, function);
            terms = QuestionTerms.Of(
                new PersonQuestion<bool>(function.Name) { Assignee = approval.Assignee, Default = approval.Default },
                session.WarnOrRefuse
            );
            questions.Declare(function.Name, terms);
        }
    }

    public bool IsDeclared => predicate is not null;

    public bool IsUnconditional => predicate is { HasParameters: false };

    private string VerdictName => $"the approval of {function.Name}";

    public async ValueTask<bool> IsNeededAsync(EffectIntent intent, AIFunctionArguments arguments)
    {
        if (predicate is null && !FollowsVerdict(intent.Request))
        {
            return SkipsQuestion(intent.Request, arguments) && !questions.TakeGrant(function.Name, arguments);
        }

        if (questions.TakeGrant(function.Name, arguments))
        {
            return false;
        }

        var (isNeeded, error) = predicate is null ? default : await predicate.JudgeAsync(arguments);
        var wasAsked = questions.WasAsked(function.Name, arguments);
        if (!session.Policy.HasHistory)
        {
            return wasAsked || (isNeeded && session.Find(intent.Key) is null);
        }

        var isNew = false;
        var verdict = session.Scheduler.Take(
            new Request(RequestKind.Value, VerdictName, intent.ArgsHash),
            added =>
            {
                isNew = true;
                return added with
                {
                    Value = wasAsked || (isNeeded && !session.BegunCalls(intent.Request, added.Branch).Any()) ? Needed : NotNeeded,
                };
            }
        );
        if (isNew && error is not null)
        {
            session.Warn(
                $"The approval predicate of {function.Name} has failed with {error.GetType().Name}, so a person decides on the call."
            );
        }

        return verdict.Request.Value != NotNeeded;
    }

    public async Task<bool> AskAsync(AIFunctionArguments arguments)
    {
        if (session.Settings.Command is not ExecuteCommand)
        {
            // Raised like a question, because function invocation would tell the model of a mere exception, and go on.
            throw session.Suspension.Raise(
                new PermanentFailure(
                    $"This call of {function.Name} needs a person's approval, and a {(session.IsVote ? "vote" : "compensation")} cannot ask. Give it a tool without an approval."
                )
            );
        }

        var shown = ToolArguments.Of(function, predicate?.WithDefaults(arguments) ?? arguments);
        return await questions.ApproveAsync(function.Name, arguments, terms.ForCall(function.Name, shown)) is not null;
    }

    /// <summary>The question has no default answer, because nobody would have looked at the call.</summary>
    public async Task<bool> AskOperatorAsync(AIFunctionArguments arguments, JsonElement received, string reason) =>
        await questions.ApproveAsync(function.Name, arguments, new QuestionTerms().ForCall(function.Name, received), reason) is not null;

    /// <summary>Whether the step has a verdict on a tool of this name, unless the call was recorded before the first one, and so has none.</summary>
    private bool FollowsVerdict(Request call)
    {
        var scheduler = session.Scheduler;
        lock (scheduler.Gate)
        {
            return scheduler.History.Named(RequestKind.Value, VerdictName) is [var first, ..] && !IsRecordedBefore(call, first.Number);
        }
    }

    /// <summary>Whether a framework has asked about this call in an earlier build, and no longer does. The person may have rejected it.</summary>
    private bool SkipsQuestion(Request call, AIFunctionArguments arguments)
    {
        if (!session.Policy.HasHistory)
        {
            return false;
        }

        var (scheduler, id) = (session.Scheduler, questions.ApprovalIdOf(function.Name, arguments));
        lock (scheduler.Gate)
        {
            return scheduler
                    .History.LoadedNamed(RequestKind.Question, id)
                    .FirstOrDefault(scheduler.Current.Scope.Replay.Matcher.IsUnmatched)
                    is { } question
                && !IsRecordedBefore(call, question.Number);
        }
    }

    private bool IsRecordedBefore(Request call, int number) =>
        session
            .Scheduler.History.LoadedNamed(call.Kind, call.Name)
            .TakeWhile(state => state.Number < number)
            .Any(state => state.Request.Hash == call.Hash && session.Scheduler.Current.Scope.Replay.Matcher.IsUnmatched(state));
}
