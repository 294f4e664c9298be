using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Tracks the tokens that an attempt has spent on rejected responses, and its prompts that have no usable response yet.</summary>
internal sealed class ModelSpending(SessionSettings settings, StepJournal journal, StepFailures failures)
{
    /// <summary>The share of the run's token budget that may be spent on rejected responses.</summary>
    private const double MostWaste = 0.2;

    private const string QualityJudged = "quality";

    private readonly Lock gate = new();
    private readonly List<(string Subject, EffectFailure Failure)> unanswered = [];
    private long wasted;

    public bool HasUnanswered
    {
        get
        {
            lock (gate)
            {
                return unanswered.Count > 0;
            }
        }
    }

    /// <summary>A model has failed to answer these messages.</summary>
    public void Unanswered(string subject, EffectFailure failure)
    {
        lock (gate)
        {
            unanswered.Add((subject, failure));
        }
    }

    /// <summary>A fallback has answered the messages that another model failed on, so the step's result lacks nothing.</summary>
    public void Answered(string subject)
    {
        lock (gate)
        {
            unanswered.FindAll(one => one.Subject == subject).ForEach(one => failures.Replaced(one.Failure));
            unanswered.RemoveAll(one => one.Subject == subject);
        }
    }

    /// <summary>Records whether a model's response passed validation, which is separate from whether the call succeeded.</summary>
    public void Judged(UsageDetails? usage, string? problem)
    {
        if (problem is not null)
        {
            lock (gate)
            {
                wasted += (usage?.InputTokenCount ?? 0) + (usage?.OutputTokenCount ?? 0);
            }
        }

        journal.AddLater(
            journal.Decision(QualityJudged, problem is null ? "accepted" : journal.Sealed(problem)) with
            {
                Status = problem is null ? "accepted" : "rejected",
                Code = problem is null ? null : ReasonCode.QualityRejected,
            }
        );
    }

    public EffectFailure Rejected(string subject, string problem, string? providerCode = null)
    {
        var failure = new EffectFailure("model@1", ReasonCode.QualityRejected, retryable: false, detail: problem)
        {
            ProviderCode = providerCode,
        };
        Unanswered(subject, failure);
        return failures.Add($"model:quality:{subject}", failure);
    }

    /// <summary>Throws if rejected responses have used more than their share of the run's token budget.</summary>
    /// <exception cref="EffectFailure">BUDGET_EXCEEDED.</exception>
    public void ThrowIfWasteful()
    {
        long spent;
        lock (gate)
        {
            spent = wasted;
        }

        if (settings.TokenBudget is { } budget && spent > budget * MostWaste)
        {
            throw failures.Add(
                "model:budget",
                new EffectFailure(
                    "model@1",
                    ReasonCode.BudgetExceeded,
                    retryable: false,
                    detail: $"{spent:N0} tokens went into answers that were refused; at most a fifth of the run's {budget:N0} may."
                )
            );
        }
    }
}
