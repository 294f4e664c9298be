using Coordination.Client;
using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>Creates or replaces a periodic budget, or a rule for many customers.</summary>
internal sealed record SetBudgetRequest
{
    /// <summary><c>key</c>, <c>tenant</c>, <c>agent</c> or <c>team</c>.</summary>
    public required string Scope { get; init; }

    /// <summary>A key's name is <c>TENANT/KEY</c>. For keys and tenants, a final <c>*</c> covers each name with that prefix separately.</summary>
    public required string Name { get; init; }

    /// <summary><c>hour</c>, <c>day</c> or <c>month</c>.</summary>
    public required string Period { get; init; }

    /// <summary>The limit in US dollars.</summary>
    public decimal? Usd { get; init; }

    /// <summary>The limit in input and output tokens.</summary>
    public long? Tokens { get; init; }

    /// <summary><c>hold</c>, which is the default, <c>fail</c> or <c>warn</c>.</summary>
    public string? Mode { get; init; }

    /// <summary>Charges the most that a call can cost instead of an estimate.</summary>
    public bool? Strict { get; init; }

    /// <summary>For the audit log: up to 500 characters.</summary>
    public required string Reason { get; init; }
}

/// <summary>Removes a budget or a rule.</summary>
internal sealed record RemoveBudgetRequest
{
    /// <summary>Its id.</summary>
    public required string Id { get; init; }

    /// <summary>For the audit log: up to 500 characters.</summary>
    public required string Reason { get; init; }
}

/// <summary>Cost by axis, and budgets with their use and their changes.</summary>
internal static class SpendEndpoints
{
    public static void MapSpend(this RouteGroupBuilder api)
    {
        api.MapGet(
            "/spend",
            async (string? by, int? days, SpendReads spend, CancellationToken ct) => Answer.Of(await spend.ReportAsync(by, days ?? 7, ct))
        );
        api.MapGet(
            "/budgets",
            async (BudgetClient budgets, CancellationToken ct) =>
                Answer.Of(new BudgetList([.. (await budgets.ListAsync(ct)).Select(BudgetView.Of)]))
        );
        api.MapPost("/budgets/set", SetAsync).Accepts<SetBudgetRequest>("application/json").Requires(MonitorRole.Approver);
        api.MapPost("/budgets/remove", RemoveAsync).Accepts<RemoveBudgetRequest>("application/json").Requires(MonitorRole.Approver);
    }

    private static async Task<Answer<BudgetView>> SetAsync(HttpContext context, BudgetService budgets, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<SetBudgetRequest>(context.Request, ct);
        var scope =
            BudgetService.ScopeOf(request.Scope, request.Name) ?? throw Invalid("scope", "The scope must be key, tenant, agent or team.");
        var (period, mode) = (OneOf<BudgetPeriod>("period", request.Period), OneOf<BudgetMode>("mode", request.Mode ?? "hold"));
        var (viewer, reason) = (Admission.Of(context), NamedRequest.Reason(request.Reason));
        var change = budgets.SetAsync(viewer, scope, period, request.Usd, request.Tokens, mode, request.Strict is true, reason, ct);
        return Answer.Of(BudgetView.Of(await ValidAsync(change)));
    }

    private static async Task<Answer<BudgetView>> RemoveAsync(
        HttpContext context,
        BudgetClient stored,
        BudgetService budgets,
        CancellationToken ct
    )
    {
        var request = await JsonBody.ReadAsync<RemoveBudgetRequest>(context.Request, ct);
        var reason = NamedRequest.Reason(request.Reason);
        return
            await stored.FindAsync(request.Id, ct) is { } budget
            && await ValidAsync(budgets.RemoveAsync(Admission.Of(context), budget.Id, reason, ct))
            ? Answer.Of(BudgetView.Of(budget))
            : throw Refusal.NotFound("There is no such budget");
    }

    private static T OneOf<T>(string member, string text)
        where T : struct, Enum
    {
        var choices = Enum.GetValues<T>().ToDictionary(choice => EnumNames.Of(choice), StringComparer.Ordinal);
        return choices.TryGetValue(text, out var chosen)
            ? chosen
            : throw Invalid(member, $"The {member} must be one of {string.Join(", ", choices.Keys)}.");
    }

    private static async Task<T> ValidAsync<T>(Task<T> change)
    {
        try
        {
            return await change;
        }
        catch (ArgumentException invalid)
        {
            throw Invalid(invalid.ParamName is "usd" or "tokens" or "id" ? invalid.ParamName : "name", Text.Cause(invalid));
        }
    }

    private static Refusal Invalid(string member, string message) =>
        Refusal.BadRequest("The request is invalid", new BodyProblem("BAD_REQUEST", member, message));
}
