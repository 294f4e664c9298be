using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>A difference between a step's history and its replay that holds the step. Pure.</summary>
/// <param name="Subject">Identifies the difference, so that an answer applies only to what the person saw.</param>
/// <param name="Description">The first difference, for a person to read.</param>
/// <param name="WaysOut">The answers that apply besides <c>retry</c> and <c>fail</c>, each with its consequence.</param>
internal sealed record Nondeterminism(string Subject, string Description, params (string Answer, string Consequence)[] WaysOut)
{
    public const string QuestionPrefix = "nondeterminism:";
    public const string KeepAnswers = "keep-answers";
    public const string Continue = "continue";
    public const string CheckpointSubject = "checkpoint";

    private const string Fail = "fail";
    private const int MaxListed = 20;

    /// <summary>A held step replays at these intervals, so it continues by itself after a rollback.</summary>
    private static readonly (TimeSpan First, TimeSpan Longest) RetryInterval = (TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(10));

    /// <summary>The difference without any arguments, for the log and the run's mark.</summary>
    public string Summary
    {
        get => field ?? Redacted;
        private init;
    }

    /// <summary>The description without the arguments of effects.</summary>
    private string Redacted { get; init; } = Description;

    private string Heading { get; init; } = "The step's replay differs from its history.";

    /// <summary>The code with which a replay ends the hold.</summary>
    private string Remedy { get; init; } = "the earlier code";

    /// <summary>Whether a person has given this answer about a subject, or about any subject.</summary>
    public static bool IsAnswered(IReadOnlyDictionary<string, JsonElement> answers, string answer, string? subject = null) =>
        answers.Any(one =>
            one.Key.StartsWith(subject is null ? QuestionPrefix : $"{QuestionPrefix}{subject}#", StringComparison.Ordinal)
            && one.Value.ValueKind == JsonValueKind.String
            && one.Value.ValueEquals(answer)
        );

    /// <param name="expected">The first recorded request that the replay has not made.</param>
    /// <param name="actual">What the replay requests instead, if anything.</param>
    /// <param name="ending">What the agent did, if it requests nothing.</param>
    /// <param name="required">The recorded requests without which the step must not go on.</param>
    /// <param name="prompt">How the two differ, if they are prompts with outlines.</param>
    public static Nondeterminism Of(
        Request expected,
        Request? actual,
        string ending,
        IReadOnlyList<Request> required,
        PromptChange? prompt = null
    )
    {
        var hasEqualArguments =
            required.FirstOrDefault(request => request.Number == expected.Number)?.Arguments is { } recorded
            && actual?.Arguments is { } requested
            && recorded.AsSpan().SequenceEqual(requested);
        return Mismatch(expected, actual, ending, required, prompt, hasEqualArguments) with
        {
            Redacted = Mismatch(
                Redact(expected),
                actual is null ? null : Redact(actual),
                ending,
                [.. required.Select(Redact)],
                prompt?.Redacted,
                hasEqualArguments
            ).Description,
        };
    }

    /// <summary>For an act, a question or a result with a value that the prompt of a kept answer did not have when the model answered it.</summary>
    /// <param name="prompt">The number of that prompt's request.</param>
    /// <param name="use">The new request; null for the step's result.</param>
    /// <param name="kind">What has changed, such as "date".</param>
    /// <param name="value">The new value.</param>
    public static Nondeterminism OfKeptAnswer(int prompt, Request? use, string kind, string value)
    {
        return new(
            $"kept-{prompt}-{Digest.Of($"{use?.Kind} {use?.Name}")}",
            TextOf(use, $"the new one, {Text.Bounded(value, 100)}"),
            (Continue, "the step goes on with the recorded answer and the new value")
        )
        {
            Remedy = "the earlier prompt",
            Redacted = TextOf(use is null ? null : Redact(use), "the new one"),
        };

        string TextOf(Request? request, string changed) =>
            $"The prompt of request {prompt} has another {kind} than the one that the model has answered, "
            + $"and {(request is null ? "the step's result" : Describe(request))} now has {changed}. "
            + "The recorded answer was not about that value. Take it from the input, a read or the step's start time.";
    }

    public static Nondeterminism OfRivalPrompts(int prompt) =>
        new(
            $"rival-{prompt}",
            $"The prompt of request {prompt} has changed, and the agent now makes two calls that may be it, so its recorded answer belongs to neither for certain.",
            (Continue, "the first of them gets the recorded answer, and the model is asked for the other")
        );

    /// <summary>Adds the likely cause for a step whose flows may have got each other's values.</summary>
    public Nondeterminism OfUnnamedBranches()
    {
        const string Cause =
            " If parallel branches take times, ids or random numbers, they may have got each other's: begin each with context.Branch(name).";
        return this with { Description = Description + Cause, Redacted = Redacted + Cause };
    }

    private static Request Redact(Request request) => request with { Arguments = null };

    private static Nondeterminism Described(
        string subject,
        Func<Func<Request, string>, string> text,
        params (string Answer, string Consequence)[] waysOut
    ) => new(subject, text(Describe), waysOut) { Redacted = text(request => Describe(Redact(request))) };

    private static Nondeterminism Mismatch(
        Request expected,
        Request? actual,
        string ending,
        IReadOnlyList<Request> required,
        PromptChange? prompt,
        bool hasEqualArguments
    )
    {
        var now =
            actual is null ? ending
            : (actual.Kind, actual.Name) != (expected.Kind, expected.Name) ? $"requests {Describe(actual)}"
            : actual.Hash == expected.Hash && actual.Model == expected.Model ? "requests it in another branch"
            : prompt is not null ? $"requests it with another prompt: {prompt.Summary}"
            : hasEqualArguments ? "requests it with equal arguments and another key, so continuing would make it a second time"
            : $"requests it with {ChangeOf(expected.Kind)}{ArgumentsOf(actual)}";
        var more = required.Count > MaxListed ? $" and {required.Count - MaxListed} more" : "";
        (string, string)[] keep = expected.Kind is RequestKind.Model or RequestKind.Read
            ? [(KeepAnswers, "changed prompts and reads get their recorded results")]
            : [];
        // A new read cannot just be made: it may return another value than the one on which the recorded requests were built.
        var cause =
            (actual?.Kind == RequestKind.Read || expected.Kind == RequestKind.Read)
            && (actual?.Kind, actual?.Name) != (expected.Kind, expected.Name)
                ? " If a cache decides whether the agent makes a read, move the cache into the read's function, so that the journal has the value."
            : actual is null && expected.Outline is not null && ending.StartsWith("throws", StringComparison.Ordinal)
                ? PromptChange.MemoryBeforePrompt
            : prompt?.Cause;
        return new(
            Digest.Of(string.Join(',', required.Select(request => $"{request.Number}"))),
            $"Request {expected.Number} was {Describe(expected)}, and the agent now {now}. "
                + $"It has not requested again: {string.Join(", ", required.Take(MaxListed).Select(Describe))}{more}.{cause}",
            [
                .. keep,
                (
                    Continue,
                    "the step goes on without these; they stand, and new effects are made in addition to them, but an effect with the same key and other arguments fails with IDEMPOTENCY_CONFLICT"
                ),
            ]
        )
        {
            Summary = $"The replay left out request {expected.Number}, {Describe(Redact(expected))}.",
        };
    }

    public static Nondeterminism AfterCheckpoint(string checkpoint, Request skipped) =>
        Described(
            CheckpointSubject,
            name =>
                $"After reading the checkpoint '{checkpoint}', the agent requests {name(skipped)}, "
                + $"which may repeat request {skipped.Number} or begin a new iteration. "
                + "Call Kept directly before the code that it skips, and KeepAsync at the end of that code.",
            (Continue, "every request after a checkpoint counts as new")
        );

    public static Nondeterminism OfSkippedQuestion(string checkpoint, Request question) =>
        Described(
            $"skipped-{question.Number}",
            name =>
                $"The agent has continued at the checkpoint '{checkpoint}', and goes on without {name(question)}, which it had asked after saving it. "
                + "A replay skips the rest of the iteration that has saved a checkpoint, so save it after the question. "
                + "Otherwise a deployment has changed the code that follows the checkpoint.",
            (Continue, "the step goes on, whatever the answer to that question is")
        );

    public static Nondeterminism UndeclaredFallback(Request failed, Request act) =>
        Described(
            $"fallback-{failed.Number}",
            name =>
                $"The agent caught the failure of {name(failed)}, went on to {name(act)}, and returned without calling context.Missing. A retry could make both.",
            (Continue, "the failed call is retried, and the later acts stand")
        ) with
        {
            Heading = "The step cannot be retried safely.",
            Remedy = "code that calls context.Missing",
        };

    public static Nondeterminism Unreadable(Request request, string problem) =>
        Described($"result-{request.Number}", name => $"The recorded result of {name(request)} cannot be used: {problem}");

    /// <summary>Returns what ends the execution. A compensation cannot ask a person, so it only retries, and a vote abstains.</summary>
    public Exception ToSignal(SchedulerSettings settings)
    {
        // Failures and waits are logged. Only the question, which is not, always shows the arguments.
        var text = $"{Heading} {(settings.LogEffectValues || settings.IsOffline ? Description : Redacted)}";
        if (settings.Command is VoteCommand || IsAnswered(settings.Answers, Fail, Subject))
        {
            return new PermanentFailure(text, ReasonCode.IdempotencyConflict);
        }

        if (settings.Command.Compensating)
        {
            return new SuspendSignal(
                new Wait.Backoff(settings.Now() + TimeSpan.FromMinutes(1), settings.BuildNote + text) { IsHold = true }
            );
        }

        (string Answer, string Consequence)[] ways =
        [
            ("retry", "the step replays now"),
            .. WaysOut,
            (Fail, "the step fails, and its run is compensated"),
        ];
        var id = Enumerable
            .Range(1, settings.Answers.Count + 1)
            .Select(round => $"{QuestionPrefix}{Subject}#{round}")
            .First(one => !settings.Answers.ContainsKey(one));
        return new InputRequiredException(
            id,
            $"{Heading} {Description}\nThe step is held, and has not acted on the difference. {settings.BuildNote}"
                + $"It continues by itself once a worker with {Remedy} replays it. Or answer:"
                + string.Concat(ways.Select(way => $"\n\"{way.Answer}\": {way.Consequence}.")),
            new JsonObject { ["type"] = "string", ["enum"] = new JsonArray([.. ways.Select(way => JsonValue.Create(way.Answer))]) },
            openFor: null
        )
        {
            ResumeAfter = Backoff.After(Math.Min(settings.Command.Attempt - 1, 30), RetryInterval.First, RetryInterval.Longest),
            PausesLimits = settings.HoldPausesLimits,
        };
    }

    private static string ArgumentsOf(Request request) =>
        request.Arguments is { } json ? " " + Text.Bounded(Encoding.UTF8.GetString(json), 400) : "";

    private static string ChangeOf(RequestKind kind) =>
        kind switch
        {
            RequestKind.Model => "another prompt or model",
            RequestKind.Question => "another text or subject",
            RequestKind.ChildRun => "another plan",
            _ => "other arguments",
        };

    public static string Describe(Request request) =>
        request.Kind switch
        {
            RequestKind.Value => $"a value of {request.Name}",
            RequestKind.Sleep => "a sleep",
            RequestKind.Model => "a model call",
            RequestKind.ChildRun => $"the child run '{request.Name}'",
            RequestKind.CheckpointRead => $"a read of the checkpoint '{request.Name}'",
            RequestKind.RecordRead => $"a read of the record '{request.Name}'",
            RequestKind.RecordChange => $"a change of the record '{request.Name}'",
            RequestKind.Command => $"the {request.Name}",
            var kind => $"the {EnumNames.Of(kind)} '{request.Name}'{ArgumentsOf(request)}",
        };
}
