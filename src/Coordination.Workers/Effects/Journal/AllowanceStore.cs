using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// Keeps the amounts of guarded effects for their <c>OncePer</c> period. Each share has one row of <c>effect_guard</c> for each of its allowances, so
/// whatever releases an effect's guard releases its amounts too.
/// </summary>
internal sealed class AllowanceStore(IUnitOfWorkFactory units)
{
    /// <summary>Rolls back an intent whose sum has left out an effect.</summary>
    public const string Outdated = "another effect has taken from the same allowance";

    /// <summary>Reads the shares that effects hold of these allowances. An amount that cannot be read uses up any limit.</summary>
    public async Task<IReadOnlyList<(string Key, Share Share)>> ReadAsync(string tenant, string[] allowances) =>
        await units.QueryAsync(
            $"SELECT effect_key, allowance, amount FROM coordination.effect_guard WHERE {Held(tenant, allowances)} AND amount IS NOT NULL",
            row => (row.Text("effect_key"), new Share([row.Text("allowance")], Parse(row.Text("amount")))),
            CancellationToken.None
        );

    /// <summary>Holds the intent's shares, unless an effect that its sum has not counted holds one of its limits.</summary>
    public void Hold(IUnitOfWork work, StepClaim claim, EffectIntent intent)
    {
        if (intent is not { Amounts: { } amounts, Tool.OncePer: { } period })
        {
            return;
        }

        var tenant = claim.Envelope.Tenant;
        var number = BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"allowance {tenant} {amounts.Kind}")));
        if (units.Dialect.OneAtATime(number) is { } turn)
        {
            // Two transactions would not see each other's new rows.
            work.Execute(turn with { OwnTransaction = true });
        }

        var counted = amounts.Counted;
        foreach (var (allowance, amount) in amounts.Taken.SelectMany(share => share.Allowances, (share, one) => (one, share.Amount)))
        {
            Sql condition = counted is null
                ? (Sql)$"TRUE"
                : $"""
                    NOT EXISTS (SELECT 1 FROM coordination.effect_guard
                      WHERE {Held(tenant, amounts.AllowancesOfLimits)} AND amount IS NOT NULL AND NOT (effect_key {counted:in}))
                    """;
            var taken = amount.ToString(CultureInfo.InvariantCulture);
            Sql insert = $"""
                INSERT INTO coordination.effect_guard (tenant, guard, effect_key, tool, run_id, step_id, held_until, allowance, amount)
                SELECT {tenant}, {EffectKey.Of(tenant, Guid.Empty, intent.Key, allowance, [])}, {intent.Key}, {intent.Tool.Id},
                  {claim.Command.RunId}, {claim.Command.StepId}, {period:fromNow}, {allowance}, {taken}
                WHERE {condition}
                ON CONFLICT (tenant, guard) DO UPDATE SET held_until = excluded.held_until
                """;
            work.Execute(insert.For(units.Dialect) with { MustAffect = Outdated });
            // One check covers all rows.
            counted = null;
        }
    }

    private static Sql Held(string tenant, string[] allowances) =>
        $"tenant = {tenant} AND allowance {allowances:in} AND held_until > {Sql.Now}";

    private static decimal Parse(string amount) =>
        decimal.TryParse(amount, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) ? value : decimal.MaxValue;
}
