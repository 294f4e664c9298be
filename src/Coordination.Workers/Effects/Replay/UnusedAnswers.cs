using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Finds the answers that people have given in vain, usually because a deployment has changed a prompt. An answer other than <c>false</c> is unused if
/// 1. the step's last execution has neither asked its question nor skipped it, with a checkpoint or a finished call;
/// 2. no earlier execution has acted on it; and
/// 3. the agent has not asked another question under the same id.
/// </summary>
internal sealed class UnusedAnswers(EffectSession session)
{
    private const string Completed =
        "The step's replay no longer asked, usually because its prompt or its code has changed. Check whether the work is still wanted.";

    private const string Failed = "The step has failed without acting on it.";

    private StepHistory History => session.Scheduler.History;

    /// <summary>Reports them for an agent that has returned its result.</summary>
    /// <param name="hasReadAnswers">Whether the agent has read its answers directly, which it may do instead of asking again.</param>
    /// <exception cref="PermanentFailure">The program has strict checks.</exception>
    public void ReportCompleted(bool hasReadAnswers)
    {
        var unused = Find(
            question => IsLeftOut(question) && !(hasReadAnswers && question.Request.Tool is null),
            // A checkpoint has skipped the dropped questions.
            history => history.LoadedRequests
        );
        unused.ForEach(question => session.Failures.Degraded(Describe(question), "the step's replay no longer asked for it"));
        if (unused.Count == 0)
        {
            return;
        }

        // A person has decided about the new call, which may have been made. A failure would hide that from the caller.
        if (AreSuperseded(unused))
        {
            session.Warn(Describe(unused, Completed));
        }
        else
        {
            session.WarnOrRefuse(Describe(unused, Completed));
        }
    }

    /// <summary>Warns of them when the step fails permanently. An approval is then also unused if the agent has got it and has not acted.</summary>
    public void ReportFailed()
    {
        if (Find(question => IsLeftOut(question) || IsPending(question), history => history.Requests) is [_, ..] unused)
        {
            session.Warn(Describe(unused, Failed));
        }

        bool IsPending(RequestState question) =>
            question.Completion is { Threw: false } && AnswerTo(question) == JsonValueKind.True && !HasEnded(question.Request.Scope);
    }

    private static string Describe(List<RequestState> unused, string cause) =>
        $"The step has an {Text.Bounded(string.Join(", and an ", unused.Select(Describe)), 300)}. {cause}";

    private static string Describe(RequestState question) =>
        question.Request.Tool is { } tool
            ? $"unused approval of a call of {tool} (question '{question.Request.Key}')"
            : $"unused answer to the question '{question.Request.Key}'";

    /// <summary>Whether each is an approval in whose place a person has decided about another call of the same tool.</summary>
    private bool AreSuperseded(List<RequestState> unused)
    {
        lock (session.Scheduler.Gate)
        {
            HashSet<RequestState> successors = [];
            return unused.TrueForAll(question =>
                question.Request.Tool is { } tool
                && History
                    .Requests.Where(other => other.Request.Kind == RequestKind.Question && other.Request.Tool == tool)
                    .Where(other => other.Number > (question.ExcusedAfter ?? question.Number) && !IsLeftOut(other))
                    .Where(other => AnswerTo(other) != JsonValueKind.Undefined)
                    .Any(successors.Add)
            );
        }
    }

    private List<RequestState> Find(Func<RequestState, bool> isDropped, Func<StepHistory, IEnumerable<RequestState>> among)
    {
        if (!session.Policy.HasHistory || session.Scheduler.Settings.Answers.Count == 0)
        {
            return [];
        }

        lock (session.Scheduler.Gate)
        {
            HashSet<RequestState> successors = [];
            return
            [
                .. among(History)
                    .Where(state => state.Request.Kind == RequestKind.Question)
                    .Where(question => AnswerTo(question) is not (JsonValueKind.Undefined or JsonValueKind.False))
                    .OrderBy(question => question.Number)
                    // Equal blocking questions share one answer.
                    .GroupBy(question => question.Request.Key, StringComparer.Ordinal)
                    .Where(equal => equal.All(question => isDropped(question) && !WasActedOn(question)))
                    .Select(equal => equal.Last())
                    .Where(question => !SuccessorsOf(question).Any(successors.Add)),
            ];
        }
    }

    private JsonValueKind AnswerTo(RequestState question) =>
        session.Scheduler.Settings.Answers.GetValueOrDefault(question.Request.Key!).ValueKind;

    private bool IsLeftOut(RequestState state) =>
        state.IsWithdrawn
        || (
            state.Request.Scope is not { } call
                ? session.Scheduler.Root.Replay.Matcher.IsUnmatched(state)
                : state is { IsExcused: true } and ({ Completion: null } or { IsUnordered: true })
                    || (!HasEnded(call) && History.Requests.Where(one => one.Request.Key == call).All(IsLeftOut))
        );

    private bool HasEnded(string? call) => call is not null && session.Find(call)?.Status is EffectStatus.Succeeded or EffectStatus.Failed;

    /// <summary>The approved call may be a read, or a function outside the journal, after which the model is asked again.</summary>
    private bool WasActedOn(RequestState question) =>
        History
            .InScope(question.Request.Scope)
            .Any(later =>
                later.Number > question.FirstCompletedAfter
                && !(later.Number > question.ExcusedAfter)
                && (question.Request.Tool is null ? later.Request.IsAct : later.Request is { IsAwaited: true, IsWait: false })
                && (later.Request.Branch ?? "").StartsWith(question.Request.Branch ?? "", StringComparison.Ordinal)
                && HasBegun(later.Request)
            );

    private bool HasBegun(Request request) =>
        request is not { Kind: RequestKind.Effect or RequestKind.Read or RequestKind.Model, Key: { } key }
        || session.Find(key) is { Status: not (EffectStatus.Retryable or EffectStatus.NotDone) }
        || History.InScope(key).Any(nested => nested.Request.IsAct && HasBegun(nested.Request));

    private IEnumerable<RequestState> SuccessorsOf(RequestState question) =>
        History
            .Named(RequestKind.Question, question.Request.Name)
            .Where(other => other.Number > (question.ExcusedAfter ?? question.Number) && other.Request.Key != question.Request.Key)
            .Where(other => AnswerTo(other) != JsonValueKind.Undefined || !IsLeftOut(other));
}
