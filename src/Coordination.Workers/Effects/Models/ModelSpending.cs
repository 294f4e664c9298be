using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Tracks the tokens that an attempt has spent on rejected responses, and its prompts that have no usable response yet.</summary>
internal sealed class ModelSpending(SessionSettings settings, StepJournal journal, StepFailures failures)
{
    /// <summary>The share of the run's token budget that may be spent on rejected responses.</summary>
    private const double MaxWaste = 0.2;

    private readonly Lock gate = new();
    private readonly List<(PromptSubject Subject, EffectFailure Failure, int Number)> unanswered = [];
    private int failed;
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

    /// <summary>The model that has given the latest chat answer, as its provider names it; null if it names none.</summary>
    public string? LastAnswering { get; set; }

    /// <summary>How many prompts have gone unanswered so far. A call notes it when it begins.</summary>
    public int Failed => Volatile.Read(ref failed);

    /// <summary>A model has failed to answer these messages.</summary>
    public void Unanswered(PromptSubject subject, EffectFailure failure)
    {
        lock (gate)
        {
            unanswered.Add((subject, failure, ++failed));
        }
    }

    /// <summary>
    /// A fallback has answered the messages that another model failed on, so the step's result lacks nothing. A call that began before the failure and has other
    /// instructions is no fallback, but a parallel task.
    /// </summary>
    public void Answered(PromptSubject subject, int failedBefore)
    {
        lock (gate)
        {
            var replaced = unanswered.FindAll(one =>
                one.Subject == subject || (one.Subject.Messages == subject.Messages && one.Number <= failedBefore)
            );
            replaced.ForEach(one => failures.Replaced(one.Failure));
            unanswered.RemoveAll(replaced.Contains);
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
            journal.Decision(JournalKind.QualityTool, problem is null ? "accepted" : journal.Sealed(problem)) with
            {
                Status = problem is null ? "accepted" : "rejected",
                Code = problem is null ? null : ReasonCode.QualityRejected,
            }
        );
    }

    public EffectFailure Rejected(PromptSubject subject, string problem, string? providerCode = null)
    {
        var failure = new EffectFailure(JournalKind.ModelTool, ReasonCode.QualityRejected, retryable: false, detail: problem)
        {
            ProviderCode = providerCode,
        };
        Unanswered(subject, failure);
        return failures.Add($"model:quality:{subject.Messages}", failure);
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

        if (settings.TokenBudget is { } budget && spent > budget * MaxWaste)
        {
            throw failures.Add(
                "model:budget",
                new EffectFailure(
                    JournalKind.ModelTool,
                    ReasonCode.BudgetExceeded,
                    retryable: false,
                    detail: $"{spent:N0} tokens went into answers that were refused; at most a fifth of the run's {budget:N0} may."
                )
            );
        }
    }
}
