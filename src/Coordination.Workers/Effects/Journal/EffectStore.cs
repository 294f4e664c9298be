using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The table <c>effect</c> has one row per key, so that two processes cannot both execute an effect. The table <c>effect_guard</c> has one row per
/// business effect, so that two steps or runs cannot. Rows change only together with a journal record.
/// </summary>
internal sealed class EffectStore(IUnitOfWorkFactory units)
{
    /// <summary>Rolls back a first intent whose key exists.</summary>
    public const string KeyExists = "the effect's key exists";

    /// <summary>Rolls back an update of a row that another writer has changed.</summary>
    public const string Changed = LeftEffects.Changed;

    /// <summary>Rolls back an intent whose business effect another step has reserved.</summary>
    public const string Guarded = "the same business effect was made or is under way";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string guards = units.Dialect.Table("effect_guard");
    private readonly string reserve = Reservation(units.Dialect, values => $"VALUES ({values})");
    private readonly string reserveUnlessOther = Reservation(
        units.Dialect,
        values =>
            $"SELECT {values} WHERE NOT EXISTS (SELECT 1 FROM {units.Dialect.Table("effect")} WHERE tenant = @tenant AND effect_key = @other)"
    );
    private readonly string change = $"""
        UPDATE {units.Dialect.Table("effect")}
        SET status = @status, calls = calls + @calls, version = version + 1, changed_at = {units.Dialect.Now}
        WHERE tenant = @tenant AND effect_key = @key AND version = @version
        """;
    private readonly string changeMany = $$"""
        UPDATE {{units.Dialect.Table("effect")}} AS e
        SET status = r."status", calls = e.calls + r."calls", version = e.version + 1, changed_at = {{units.Dialect.Now}}
        FROM {rows} WHERE e.tenant = r."tenant" AND e.effect_key = r."key" AND e.version = r."version"
        """;

    public AllowanceStore Allowances { get; } = new(units);

    /// <summary>Reserves the effect's key for this step, unless it exists in any form.</summary>
    public void Reserve(IUnitOfWork work, StepClaim claim, EffectIntent intent)
    {
        StatementParameter[] other = intent.OtherForm is { } form ? [("other", form.Key, ColumnKind.Text)] : [];
        work.Execute(
            new Statement(
                other.Length == 0 ? reserve : reserveUnlessOther,
                [
                    Tenant(claim),
                    ("key", intent.Key, ColumnKind.Text),
                    ("run", claim.Command.RunId, ColumnKind.Uuid),
                    ("step", claim.Command.StepId, ColumnKind.Text),
                    ("compensating", claim.Command.Compensating, ColumnKind.Bool),
                    ("tool", intent.Tool.Id, ColumnKind.Text),
                    ("class", EnumNames.Of(intent.Tool.Class), ColumnKind.Text),
                    ("scope", intent.ScopeText, ColumnKind.Text),
                    ("args_hash", intent.ArgsHash, ColumnKind.Text),
                    .. other,
                ]
            )
            {
                MustAffect = KeyExists,
            }
        );
        Guard(work, claim, intent);
    }

    /// <summary>Updates the effect's status if its row still has <paramref name="version"/>.</summary>
    public void Change(IUnitOfWork work, StepClaim claim, EffectIntent intent, EffectStatus status, bool isCall, int version)
    {
        work.Execute(
            new Statement(
                change,
                Tenant(claim),
                ("key", intent.Key, ColumnKind.Text),
                ("status", EnumNames.Of(status), ColumnKind.Text),
                ("calls", isCall ? 1 : 0, ColumnKind.Int32),
                ("version", version, ColumnKind.Int32)
            )
            {
                ForMany = changeMany,
                MustAffect = Changed,
            }
        );
        if (isCall)
        {
            Guard(work, claim, intent);
        }
        else if (intent.Guard is not null && status is EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone)
        {
            // The effect certainly did not happen, so another step may perform it.
            work.Execute(OncePerGuards.Release(claim.Envelope.Tenant, [intent.Key]));
        }
        else if (status == EffectStatus.Succeeded && intent.Tool.Releases is { } undone)
        {
            work.Execute(OncePerGuards.Release(claim.Envelope.Tenant, [undone]));
        }
    }

    /// <summary>Finds the step that has reserved the business effect; null if there is none.</summary>
    public async Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(
        string tenant,
        string guard,
        CancellationToken cancellationToken
    )
    {
        var rows = await units.QueryAsync(
            new Statement(
                $"SELECT run_id, step_id, held_until FROM {guards} WHERE tenant = @tenant AND guard = @guard",
                ("tenant", tenant, ColumnKind.Text),
                ("guard", guard, ColumnKind.Text)
            ),
            row => (sql.ReadGuid(row, 0), row.GetString(1), sql.ReadTime(row, 2)),
            cancellationToken
        );
        return rows.Count == 0 ? null : rows[0];
    }

    private void Guard(IUnitOfWork work, StepClaim claim, EffectIntent intent)
    {
        foreach (var guard in intent.Guards)
        {
            Guard(work, claim, intent, guard);
        }

        Allowances.Hold(work, claim, intent);
    }

    private void Guard(IUnitOfWork work, StepClaim claim, EffectIntent intent, string guard)
    {
        work.Execute(
            new Statement(
                $"""
                INSERT INTO {guards} AS g (tenant, guard, effect_key, tool, run_id, step_id, held_until)
                VALUES (@tenant, @guard, @key, @tool, @run, @step, {sql.NowPlus("@window")})
                ON CONFLICT (tenant, guard) DO UPDATE SET effect_key = excluded.effect_key, run_id = excluded.run_id, step_id = excluded.step_id,
                  held_until = excluded.held_until
                WHERE g.held_until <= {sql.Now} OR g.effect_key = excluded.effect_key
                """,
                Tenant(claim),
                ("guard", guard, ColumnKind.Text),
                ("key", intent.Key, ColumnKind.Text),
                ("tool", intent.Tool.Id, ColumnKind.Text),
                ("run", claim.Command.RunId, ColumnKind.Uuid),
                ("step", claim.Command.StepId, ColumnKind.Text),
                ("window", (long)intent.Tool.OncePer!.Value.TotalMilliseconds, ColumnKind.Int64)
            )
            {
                MustAffect = Guarded,
            }
        );
    }

    private static string Reservation(SqlDialect dialect, Func<string, string> rowOf)
    {
        var row = rowOf(
            $"@tenant, @key, @run, @step, @compensating, @tool, @class, @scope, @args_hash, 'open', 1, 1, {dialect.Now}, {dialect.Now}"
        );
        return $"""
            INSERT INTO {dialect.Table("effect")}
              (tenant, effect_key, run_id, step_id, compensating, tool, class, scope, args_hash, status, calls, version, created_at, changed_at)
            {row}
            ON CONFLICT (tenant, effect_key) DO NOTHING
            """;
    }

    private static StatementParameter Tenant(StepClaim claim) => ("tenant", claim.Envelope.Tenant, ColumnKind.Text);
}
