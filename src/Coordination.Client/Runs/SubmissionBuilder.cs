using System.Reflection;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Checks a plan and its options, and builds the message that submits them.</summary>
internal sealed class SubmissionBuilder(SqlDialect dialect, EnvelopeFactory envelopes)
{
    public static readonly string ThisProgram = Assembly.GetEntryAssembly()?.GetName().Name ?? "client";

    public SubmittedTenants Tenants { get; } = new();

    /// <summary>Returns null for a child run, which no admission limit covers.</summary>
    public AdmissionRequest? RequestOf(SubmitRun submission, Envelope envelope, SubmitOptions? options) =>
        submission.Parent is null
            ? new(WithInheritedKey(submission), envelope.Tenant, dialect.TeamLogin)
            {
                HasDefaultLimits = options?.HasDefaultLimits is true,
                Defaults = options?.DefaultsOfLimits,
            }
            : null;

    /// <summary>Returns the hash under which a host stores the plan of a submission.</summary>
    public static string HashOf(RunPlan plan) =>
        PlanHash.Of(
            LightSubmission
                .Of(
                    new SubmitRun
                    {
                        RunId = Guid.AllBitsSet,
                        Plan = plan,
                        Requester = ThisProgram,
                    }
                )
                .Message.Plan
        );

    public (LightSubmission Submission, Envelope Envelope) Prepare(RunPlan plan, SubmitOptions? options)
    {
        Check(plan);
        SubmitRules.Check(options);
        var (step, tenant) = (CurrentStep.Value, CurrentStep.TenantOf(options?.Tenant));
        var runId = options?.IdempotencyKey is { } key
            ? SubmitRules.RunIdOf(tenant, dialect.TeamLogin, plan.Name, key)
            : options?.RunId ?? CurrentStep.NewId();
        Tenants.Add(runId, tenant);
        var parent = options?.Detached != true && step?.Cause.Tenant == tenant ? step : null;
        var request = StoredRequest.Of(options?.Caller, options?.RequestBody);
        if (request is not null && (parent is not null || !StoredRequest.Fits(request)))
        {
            throw new ArgumentException(
                parent is null ? StoredRequest.TooLarge : "A child run has the caller of its parent. Remove Caller, or set Detached.",
                nameof(options)
            );
        }

        var submission = LightSubmission.Of(
            new SubmitRun
            {
                RunId = runId,
                Plan = plan,
                Request = request,
                Requester = options?.Requester ?? ThisProgram,
                BusinessScope = options?.BusinessScope,
                Title = SubmitRules.TitleOf(options),
                Priority = options?.Priority is { } priority ? EnumNames.Of(priority) : null,
                FairnessKey = options?.FairnessKey,
                Labels = SubmitRules.LabelsOf(options),
                StartAtUnixMs = StartTime.Write(options?.StartAt),
                Parent = parent?.Asks(call: null),
                Origin = step?.Cause.Tenant == tenant ? step.Origin : null,
            }
        );
        var envelope = envelopes.Root(parent?.Cause.TransactionId ?? runId, tenant) with
        {
            RunId = runId,
            CausationId = step?.Cause.MessageId,
            Deadline = options?.Deadline,
        };
        return StartTime.Problem(submission.Message, envelope.SentAt) is { } tooFar
            ? throw new ArgumentException(tooFar.Message, nameof(options))
            : (submission, envelope);
    }

    public static void Check(RunPlan plan)
    {
        if (PlanCheck.BeforeSubmission(plan) is { Count: > 0 } problems)
        {
            throw new ArgumentException(string.Join(' ', problems.Select(Sentence)), nameof(plan));
        }
    }

    /// <summary>A detached run counts under the key that the host will give it.</summary>
    private static SubmitRun WithInheritedKey(SubmitRun submission) =>
        submission is { FairnessKey: null, Origin: not null }
            ? submission with
            {
                FairnessKey = CurrentStep.Value?.FairnessKey,
            }
            : submission;

    // The contracts' messages begin with the path, the graph's do not.
    private static string Sentence(Problem problem) =>
        problem.Message.StartsWith(problem.Path, StringComparison.Ordinal) ? $"{problem.Message}." : $"{problem.Path}: {problem.Message}.";
}
