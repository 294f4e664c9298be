using System.Security.Cryptography;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Api;

/// <summary>The identity of a call and of its run. Pure.</summary>
/// <param name="Key">The caller's request key, or a new one.</param>
/// <param name="RunId">A keyed hash of tenant, caller, tool and key. Every host computes the same, and no team can predict it and submit a run under it first.</param>
/// <param name="Scope">The run's business scope: a hash of the key and the arguments. It stays the same when the operator changes the tool's plan.</param>
/// <param name="Tenant">The run's tenant.</param>
internal sealed record ToolCall(string Key, Guid RunId, string Scope, string Tenant)
{
    public const int MaxKeyLength = 200;

    /// <exception cref="ToolRefusal">The tenant or the key is invalid.</exception>
    public static ToolCall Of(Caller caller, string tool, ToolRequest request, byte[] secret)
    {
        var (tenant, key, protocol) = (caller.RequireTenant(), request.Key, caller.Viewer.Via);
        if (key is not { Length: > 0 and <= MaxKeyLength })
            throw new ToolRefusal(RefusalCode.InvalidRequest, $"{caller.KeyName} must be a string of 1 to {MaxKeyLength} characters.");
        var labels = request.Labels.Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal);
        var arguments = caller.IsMcp
            ? request.Input
            : ToolJson.Of(
                new
                {
                    request.Input,
                    labels,
                    startAt = request.StartAt?.UtcTicks,
                    // A null member is not written, so a request without limits has the scope that earlier releases gave it.
                    limits = request.Limits == RequestedLimits.None ? null : request.Limits,
                }
            );
        var runId = RunIdOf(caller, tool, key, secret);
        // The hash of a plan ignores the order of members. Including the id keeps runs from joining each other.
        var hash = PlanHash.Of(
            new RunPlan
            {
                Name = key,
                Steps =
                [
                    new PlanStep
                    {
                        Id = $"{runId}",
                        AgentType = "",
                        Input = arguments,
                    },
                ],
            }
        );
        return new ToolCall(key, runId, $"{protocol}/{hash[..32]}", tenant);
    }

    public static Guid RunIdOf(Caller caller, string tool, string key, byte[] secret)
    {
        string[] parts = [caller.Viewer.Via, caller.RequireTenant(), caller.Requester, tool, key];
        var id = HMACSHA256.HashData(secret, JsonSerializer.SerializeToUtf8Bytes(parts));
        // Version 8 and the variant of RFC 9562.
        (id[6], id[8]) = ((byte)((id[6] & 0x0F) | 0x80), (byte)((id[8] & 0x3F) | 0x80));
        return new Guid(id.AsSpan(0, 16), bigEndian: true);
    }
}
