namespace Coordination.Operations;

/// <summary>Changes the settings and the state of backends for an operator.</summary>
internal sealed class BackendService(BackendAdmin backends, AuditTrail audit)
{
    public static string Describe(BackendLimits? limits)
    {
        if (limits is null)
            return "not declared";
        string?[] parts =
        [
            limits.Concurrency is { } concurrency ? $"concurrency {concurrency}" : null,
            limits.CallsPerMinute is { } calls ? $"{calls} calls/min" : null,
            limits.TokensPerMinute is { } tokens ? $"{tokens} tokens/min" : null,
            limits.SlowAfterMs is { } ms ? $"slow after {(ms % 1_000 == 0 ? $"{ms / 1_000}s" : $"{ms}ms")}" : null,
            .. limits.Weights.Select(weight => $"weight {weight.Key}={weight.Value}"),
        ];
        return string.Join(", ", parts.OfType<string>().DefaultIfEmpty("no limits"));
    }

    /// <summary>Changes the stored settings, and returns the new limits.</summary>
    /// <exception cref="ArgumentException">The name or the settings are invalid.</exception>
    public async Task<BackendLimits> SetAsync(
        Viewer viewer,
        string name,
        Func<BackendSettings, BackendSettings> change,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var entry = new AuditEntry(viewer, AuditKind.BackendSet, name, null, "done", reason);
        BackendLimits? limits = null;
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                limits = BackendLimits.Of(await backends.SetAsync(work, name, change, viewer.Name, cancellationToken));
                return entry with { Detail = Describe(limits) };
            },
            cancellationToken
        );
        return limits!;
    }

    /// <summary>Returns false if the backend has no state to reset.</summary>
    public Task<bool> ResetAsync(Viewer viewer, string name, string? reason, CancellationToken cancellationToken)
    {
        var entry = new AuditEntry(viewer, AuditKind.BackendReset, name, null, "done", reason);
        return audit.ChangeAsync(
            entry,
            async work => await backends.ResetAsync(work, name, cancellationToken) ? entry : null,
            cancellationToken
        );
    }

    /// <summary>Returns false if the backend has no stored settings.</summary>
    public Task<bool> RemoveAsync(Viewer viewer, string name, BackendLimits stored, string? reason, CancellationToken cancellationToken)
    {
        var entry = new AuditEntry(viewer, AuditKind.BackendRemove, name, null, "done", reason, Describe(stored));
        return audit.ChangeAsync(
            entry,
            async work => await backends.RemoveAsync(work, name, cancellationToken) ? entry : null,
            cancellationToken
        );
    }
}
