using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Contracts.Gate;

/// <summary>A minimal and a full message of every contract: what the published samples of a new version are written from.</summary>
public static class SampleMessages
{
    private static readonly Guid Run = Guid.Parse("0198c5a0-7c1e-7d52-9a3b-2f6d1e0c4b5a");
    private static readonly Guid OtherRun = Guid.Parse("0198c5a0-8d2f-7e63-8b4c-3a7e2f1d5c6b");

    public static IReadOnlyList<(string Name, object Message)> Of(ContractInfo contract)
    {
        var pair = All.First(pair => ContractCatalog.Of(pair.Minimal) == contract);
        return [("minimal", pair.Minimal), ("full", pair.Full)];
    }

    public static IReadOnlyList<(object Minimal, object Full)> All { get; } = [.. RunSamples(), .. StepSamples(), .. BallotSamples.All()];

    private static JsonElement Json(string text) => JsonElement.Parse(text);

    private static IEnumerable<(object Minimal, object Full)> RunSamples()
    {
        var plan = new RunPlan { Name = "ticket-triage", Steps = [new PlanStep { Id = "classify", AgentType = "classifier" }] };
        yield return (
            new SubmitRun
            {
                RunId = Run,
                Requester = "helpdesk",
                Plan = plan,
            },
            FullSubmit()
        );
        var full = FullSubmit();
        yield return (
            new SubmitRun
            {
                RunId = Run,
                Requester = "helpdesk",
                Plan = plan with { Locks = ["ticket/4711"] },
            },
            full with
            {
                Parent = full.Parent! with { Call = null },
                StartAtUnixMs = 1_803_891_600_000,
                Plan = full.Plan with
                {
                    Locks = ["ledger", "account/17"],
                    HoldMs = 7_200_000,
                    Steps =
                    [
                        full.Plan.Steps[0],
                        full.Plan.Steps[1] with
                        {
                            Locks = ["ledger"],
                            Records = ["account/{/category}"],
                            HoldMs = 600_000,
                        },
                    ],
                },
            }
        );
        yield return (
            new RunAccepted { RunId = Run },
            new RunAccepted
            {
                RunId = Run,
                JoinedRunId = OtherRun,
                DeadlineMs = 604_800_000,
            }
        );
        var problem = new Problem
        {
            Code = ReasonCode.PlanCycle,
            Path = "plan.steps",
            Message = "a needs b, b needs a: take one of the two away.",
        };
        var rejected = new RunRejected
        {
            RunId = Run,
            Reason = ReasonCode.PlanCycle,
            Problems = [problem],
        };
        var second = new Problem
        {
            Code = ReasonCode.ContractInvalid,
            Path = "plan.steps[0].timeoutMs",
            Message = "must be 1 to 604800000.",
        };
        yield return (rejected, rejected with { Problems = [problem, second] });
        var cancel = new CancelRun { RunId = Run, RequestedBy = "ada" };
        yield return (cancel, cancel with { Note = "Das Ticket wurde geschlossen – nicht mehr nötig.", Force = true });
        var rerun = new SubmitRerun
        {
            RunId = Run,
            SourceRunId = Guid.Parse("0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55"),
            FromStep = "reply",
            RequestedBy = "ada",
        };
        yield return (
            rerun,
            rerun with
            {
                Outputs = new Dictionary<string, JsonElement> { ["classify"] = Json("""{"topic":"billing"}""") },
                AllowRepeatedEffects = true,
                Origin = new RunOrigin
                {
                    RunId = Guid.Parse("0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d56"),
                    StepId = "review",
                    EffectKey = "rerun-1",
                },
            }
        );
        var continuation = new SubmitContinuation
        {
            RunId = Run,
            SourceRunId = rerun.SourceRunId,
            RequestedBy = "ada",
        };
        yield return (
            continuation,
            continuation with
            {
                Parent = new RunParent
                {
                    RunId = OtherRun,
                    StepId = "review",
                    Call = "pay",
                },
            }
        );
        var undo = new UndoRun { RunId = Run, RequestedBy = "ada" };
        yield return (undo, undo with { Note = "Der Anbieter hat nichts gebucht." });
        var reversal = new RecordReversal { RunId = Run, RequestedBy = "ada" };
        yield return (reversal, reversal with { StepId = "refund", Note = "Per Überweisung erstattet.", Only = "own-effects" });
        var message = new SendRunMessage
        {
            RunId = Run,
            Id = "m-1",
            Name = "correction",
            Payload = Json("null"),
        };
        yield return (message, message with { Payload = Json("""{"text":"Only sources since 2020."}""") });
        var refused = new RunMessageRefused
        {
            RunId = Run,
            Id = "m-1",
            Cause = "too-many",
            Detail = "The run takes no more messages.",
        };
        yield return (refused, refused with { Cause = "run-ended", Detail = $"Run {Run} has already ended: completed." });
        yield return (
            new RunCompleted { RunId = Run, Outputs = new Dictionary<string, JsonElement>() },
            new RunCompleted
            {
                RunId = Run,
                Outputs = new Dictionary<string, JsonElement> { ["reply"] = Json("""{"mail":"m-1","words":[1,2.5,null]}""") },
                Missing = ["reply: the refund"],
            }
        );
        var partial = new RunPartial
        {
            RunId = Run,
            Reason = ReasonCode.NonRetryable,
            Done = [],
            Missing = [],
            Outputs = new Dictionary<string, JsonElement>(),
        };
        yield return (
            partial,
            partial with
            {
                Done = ["classify"],
                Missing = ["reply"],
                Outputs = new Dictionary<string, JsonElement> { ["classify"] = Json("\"billing\"") },
            }
        );
        var failed = new RunFailed
        {
            RunId = Run,
            Reason = ReasonCode.NonRetryable,
            Compensated = [],
            NotCompensated = [],
        };
        yield return (failed, failed with { FailedStep = "reply", Compensated = ["refund"], NotCompensated = ["reserve"] });
        var cancelled = new RunCancelled
        {
            RunId = Run,
            RequestedBy = "ada",
            Compensated = [],
            NotCompensated = [],
        };
        yield return (cancelled, cancelled with { Compensated = ["refund"], NotCompensated = ["reserve"] });
        var expired = new RunExpired
        {
            RunId = Run,
            Done = [],
            Missing = ["classify"],
            Compensated = [],
            NotCompensated = [],
        };
        yield return (expired, expired with { Done = ["refund", "reserve"], Compensated = ["refund"], NotCompensated = ["reserve"] });
        var timer = new RunTimerDue
        {
            RunId = Run,
            Kind = "Deadline",
            Attempt = 0,
        };
        yield return (timer, timer with { Kind = "Timeout", StepId = "classify", Attempt = 2 });
    }

    private static RunRequest Request() =>
        new()
        {
            Caller = new RunCaller
            {
                Subject = "ann",
                Claims = new Dictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal) { ["email"] = ["ann@example.org"] },
                Team = "shop",
            },
            Body = Json("""{"page":"/orders"}"""),
        };

    private static SubmitRun FullSubmit()
    {
        var retry = new RetryPolicy
        {
            MaxAttempts = 5,
            BaseDelayMs = 200,
            MaxDelayMs = 20_000,
        };
        var refund = new PlanStep
        {
            Id = "refund",
            AgentType = "refund",
            Contract = "refund.v1",
            OmittedInput = JsonElement.Parse("""{"/currency":"EUR"}"""),
            Input = Json("""{"reason":"late delivery"}"""),
            InputFrom = new Dictionary<string, string> { ["category"] = "classify#/category", ["ticket"] = "classify" },
            DependsOn = ["classify"],
            TimeoutMs = 60_000,
            Retry = retry,
            Compensation = new CompensationPlan
            {
                AgentType = "refund",
                Input = Json("{}"),
                TimeoutMs = 60_000,
                Retry = retry,
            },
            Pivot = false,
            Optional = false,
            Agents = 3,
            Electorate = ["refund", "fraud-desk"],
            Agreement = new AgreementPlan
            {
                Policy = "refund",
                Compare = "numeric",
                Fields = ["/amount/cents"],
                Tolerance = 0.5,
            },
            Decision = new DecisionPlan
            {
                Policy = "refund",
                Question = "Refund at once, or review it first?",
                Allow = "refund",
                Others = ["review"],
                SafeOption = "review",
                Tier = "T2",
                Flags = ["fraud"],
                Evidence = ["order:4711"],
            },
        };
        var classify = new PlanStep
        {
            Id = "classify",
            AgentType = "classifier",
            Input = Json("""{"subject":"Où est mon colis ?"}"""),
        };
        return new SubmitRun
        {
            RunId = Run,
            Requester = "helpdesk",
            BusinessScope = "ticket/4711",
            Priority = "high",
            FairnessKey = "acme",
            Labels = ["customer=17"],
            Request = Request(),
            Title = "invoice-17",
            Parent = new RunParent
            {
                RunId = OtherRun,
                StepId = "triage",
                Call = "refund",
            },
            Origin = new RunOrigin
            {
                RunId = OtherRun,
                StepId = "triage",
                EffectKey = "JBSWY3DPEHPK3PXP",
            },
            Plan = new RunPlan
            {
                Name = "ticket-triage",
                Steps = [classify, refund],
                DeadlineMs = 3_600_000,
                InheritDeadline = true,
                KeepCompleted = true,
                Calls = new CallLimits { Depth = 5, Runs = 200 },
                Budget = new RunBudget
                {
                    Usd = 2.5m,
                    Tokens = 2_000_000,
                    WhenUsedUp = "hold",
                    Strict = true,
                },
            },
        };
    }

    private static IEnumerable<(object Minimal, object Full)> StepSamples()
    {
        const string Step = "refund";
        var records = new Dictionary<string, RecordValue>
        {
            ["account/17"] = new() { Version = 3, Value = Json("""{"cents":500}""") },
        };
        var changed = new Dictionary<string, JsonElement> { ["account/17"] = Json("""{"cents":1750}""") };
        var execute = new ExecuteStep
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
            AgentType = "refund",
            Input = Json("{}"),
            TimeoutMs = 60_000,
        };
        yield return (
            execute,
            execute with
            {
                RootRunId = OtherRun,
                Attempt = 2,
                Contract = "refund.v1",
                OmittedInput = JsonElement.Parse("""{"/currency":"EUR"}"""),
                Input = Json("""{"amountCents":1250}"""),
                Request = Request(),
                Answers = new Dictionary<string, JsonElement> { ["approve"] = Json("true") },
                Decision = new StepDecision { BallotId = OtherRun, Option = "refund" },
                Budgeted = true,
                FencingToken = 4_711,
                LockTemplates = ["amount/{/amountCents}"],
                HoldLeftMs = 3_600_000,
                RenewsTimeout = false,
                WorkLeftMs = 86_400_000,
                Continuation = new StepContinuation { OriginalRunId = OtherRun, AfterAttempt = 1 },
                Records = records,
                Priority = "high",
                FairnessKey = "acme",
                Retry = new RetryPolicy
                {
                    MaxAttempts = 10,
                    BaseDelayMs = 10_000,
                    MaxDelayMs = 60_000,
                },
            }
        );
        var progress = new StepProgress
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
        };
        yield return (
            progress,
            progress with
            {
                Percent = 40,
                Note = "Looking up the order",
                Sequence = 3,
                QueuedMs = 40,
                Wait = new StepWait
                {
                    Reason = WaitReason.Backoff,
                    For = "the end of a backoff",
                    RemainingMs = 30_000,
                    WorkedMs = 1_200,
                },
            }
        );
        var completed = new StepCompleted
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
            Output = Json("null"),
        };
        yield return (
            completed,
            completed with
            {
                Output = Json("""{"refundId":"r-1","amountCents":1250}"""),
                Missing = ["the letter"],
                Forgotten = ["refund@1 (JBSWY3DPEHPK3PXP)"],
                Records = changed,
                WorkedMs = 1_200,
                Contract = "refund.v1",
            }
        );
        var emitting = completed with
        {
            Events = [new StepEvent { Type = "Shop.Contracts:Refunded", Message = Json("""{"refundId":"r-1"}""") }],
        };
        yield return (
            emitting,
            emitting with
            {
                Output = Json("""{"refundId":"r-1","amountCents":1250}"""),
                Missing = ["the letter"],
                Forgotten = ["refund@1 (JBSWY3DPEHPK3PXP)"],
                Records = changed,
                WorkedMs = 1_200,
                Contract = "refund.v1",
            }
        );
        var failed = new StepFailed
        {
            RunId = Run,
            StepId = Step,
            Attempt = 3,
            Class = FailureClass.Transient,
            Reason = ReasonCode.CircuitOpen,
            IncidentId = "0f3a",
        };
        yield return (
            failed,
            failed with
            {
                RetryAfterMs = 60_000,
                ProgressAttempt = 2,
                Contract = "refund.v1",
                WorkedMs = 1_200,
                Class = FailureClass.Permanent,
                Reason = ReasonCode.NonRetryable,
                Detail = "The order is older than a year.",
                Compensating = true,
            }
        );
        var question = new InputRequired
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
            QuestionId = "approve",
            Question = "May 125.00 be refunded?",
        };
        yield return (
            question,
            question with
            {
                FullText = "May 125.00 be refunded?\n\nThe parcel came back unopened.",
                AnswerSchema = Json("""{"type":"boolean"}"""),
                DeadlineMs = 86_400_000,
                ResumeAfterMs = 3_600_000,
                PausesLimits = false,
                AnswerIsProgress = true,
                Subject = Json("""{"order":"A-17","cents":12500}"""),
                Assignee = "support",
                DefaultAnswer = Json("false"),
                WorkedMs = 1_200,
            }
        );
        var answered = new InputAnswered
        {
            RunId = Run,
            StepId = Step,
            QuestionId = "approve",
            Answer = Json("true"),
            AnsweredBy = "ada",
        };
        yield return (answered, answered with { Answer = Json("""{"approved":true,"limitCents":10000}""") });
        var cancel = new CancelStep
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
        };
        yield return (cancel, cancel with { Force = true });
        var compensate = new CompensateStep
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
            AgentType = "refund",
            Input = Json("{}"),
            Output = Json("null"),
            TimeoutMs = 60_000,
        };
        yield return (
            compensate,
            compensate with
            {
                RootRunId = OtherRun,
                Input = Json("""{"note":"undo"}"""),
                Output = Json("""{"refundId":"r-1"}"""),
                FencingToken = 4_711,
                Records = records,
                Priority = "high",
                FairnessKey = "acme",
                Contract = "refund.v1",
                OmittedInput = JsonElement.Parse("""{"/currency":"EUR"}"""),
                RequestedAfterAttempt = 1,
                Continuation = new StepContinuation { OriginalRunId = OtherRun, AfterAttempt = 1 },
                Request = Request(),
            }
        );
        var compensated = new StepCompensated
        {
            RunId = Run,
            StepId = Step,
            Attempt = 1,
        };
        yield return (compensated, compensated with { Attempt = 2, WorkedMs = 300, Records = changed });
        var agent = new AgentAnnounced
        {
            AgentType = "refund",
            Instance = "host-1:4711:x7",
            Build = "0.1.0",
            Contracts = [],
            Compensates = false,
        };
        yield return (
            agent,
            agent with
            {
                Contracts = ["refund.v1", "refund.v2"],
                Compensates = true,
                Claims = true,
                Owner = "payments",
                Contact = "payments@example.com",
                Purpose = "Pays money back.",
                Tools = new Dictionary<string, string>(StringComparer.Ordinal) { ["refund"] = "keyed" },
                Calls = new CallLimits { Depth = 4, Runs = 100 },
                IntervalMs = 30_000,
                LibraryVersion = "0.5",
                Schemas = new Dictionary<string, ContractSchemas>(StringComparer.Ordinal)
                {
                    ["refund.v2"] = new()
                    {
                        Input = JsonElement.Parse("""{"type":"object","properties":{"cents":{"type":"integer"}},"required":["cents"]}"""),
                        Output = JsonElement.Parse("""{"type":"string"}"""),
                    },
                },
                Deprecations =
                [
                    new ContractDeprecation
                    {
                        Contract = "refund.v1",
                        RetiresOn = "2027-03-01",
                        Successor = "refund.v2",
                    },
                ],
                McpServers =
                [
                    new AnnouncedMcpServer
                    {
                        Name = "mail",
                        Owner = "messaging",
                        Tools = new Dictionary<string, string>(StringComparer.Ordinal) { ["send"] = "irreversible" },
                    },
                ],
            }
        );
    }
}
