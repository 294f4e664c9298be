using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Gateway;

/// <summary>Reads the settings of a run that a program starts. They are spelled as in a plan, whose validation they then pass.</summary>
internal static class RunSettings
{
    /// <summary>Returns what applies a request's <c>settings</c> to its plan. That throws an <see cref="ArgumentException"/> for an invalid or unknown one.</summary>
    public static Action<PlanBuilder> Of(JsonElement request) =>
        plan =>
        {
            var settings = request.Value("settings");
            if (settings.Flag("compensate") && settings.Flag("pivot"))
            {
                throw new ArgumentException(
                    "A child run takes compensate or pivot, but not both: a pivot is never undone.",
                    nameof(request)
                );
            }

            foreach (var setting in settings.AsMembers().Where(member => member.Value.ValueKind != JsonValueKind.Null))
            {
                Apply(plan, settings, setting.Name);
            }

            if (request.Member("wholeInput") is { } whole)
            {
                plan.UseWholeInput(whole);
            }
        };

    public static CallLimits CallsOf(JsonElement json)
    {
        json.RequireKnown("calls", "depth", "runs");
        return new CallLimits { Depth = json.Count("depth"), Runs = json.Count("runs") };
    }

    private static void Apply(PlanBuilder plan, JsonElement settings, string name) =>
        _ = name switch
        {
            "locks" => plan.Locks(settings.Texts(name)),
            "records" => plan.Records(settings.Texts(name)),
            "holdMs" => plan.HoldLimit(settings.Duration(name)!.Value),
            "deadlineMs" => plan.Within(settings.Duration(name)!.Value),
            "timeoutMs" => plan.Timeout(settings.Duration(name)!.Value),
            "budget" => WithBudget(plan, settings.Value(name)),
            "retry" => plan.Retry(RetryOf(settings.Value(name))),
            "decision" => plan.Decision(DecisionOf(settings.Value(name))),
            "compensate" => plan.Compensate(settings.Choice(name)),
            "pivot" => settings.Choice(name) ? plan.Pivot() : plan,
            "once" => settings.Choice(name) ? plan.Once() : plan,
            _ => throw new ArgumentException($"A run has no setting '{Text.Bounded(name, 50)}'.", nameof(name)),
        };

    private static PlanBuilder WithBudget(PlanBuilder plan, JsonElement json)
    {
        json.RequireKnown("budget", "usd", "tokens", "whenUsedUp", "strict");
        var mode = json.TextOrNull("whenUsedUp") switch
        {
            null or "hold" => BudgetMode.Hold,
            "fail" => BudgetMode.Fail,
            "warn" => BudgetMode.Warn,
            _ => throw JsonMembers.Invalid("whenUsedUp", "hold, fail or warn"),
        };
        return plan.Budget(json.Amount("usd"), json.Number("tokens"), mode, json.Choice("strict"));
    }

    private static RetryPolicy RetryOf(JsonElement json)
    {
        json.RequireKnown("retry", "maxAttempts", "baseDelayMs", "maxDelayMs");
        return new RetryPolicy
        {
            MaxAttempts = json.Count("maxAttempts") ?? throw JsonMembers.Invalid("maxAttempts", "a whole number"),
            BaseDelayMs = json.Number("baseDelayMs"),
            MaxDelayMs = json.Number("maxDelayMs"),
        };
    }

    private static DecisionPlan DecisionOf(JsonElement json)
    {
        json.RequireKnown("decision", "policy", "question", "allow", "others", "safeOption", "tier", "flags", "evidence");
        return new DecisionPlan
        {
            Policy = json.Text("policy"),
            Question = json.Text("question"),
            Allow = json.Text("allow"),
            Others = json.Texts("others"),
            SafeOption = json.TextOrNull("safeOption"),
            Tier = json.TextOrNull("tier"),
            Flags = json.Texts("flags") is [_, ..] flags ? flags : null,
            Evidence = json.Texts("evidence") is [_, ..] evidence ? evidence : null,
        };
    }
}
