using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Reads a program's declaration of an effect.</summary>
internal static class RemoteTools
{
    public static EffectTool Read(JsonElement json)
    {
        var tool = new EffectTool(json.Text("name"), ClassOf(json.TextOrNull("class") ?? "irreversible"));
        tool = tool with
        {
            Scope = json.Texts("scope"),
            Major = json.Count("major") ?? tool.Major,
            Timeout = json.Duration("timeoutMs") ?? tool.Timeout,
            OncePer = json.Duration("oncePerMs"),
            SettleTime = json.Duration("settleTimeMs") ?? tool.SettleTime,
            KeyGoodFor = json.Duration("keyGoodForMs") ?? tool.KeyGoodFor,
            VerifiedWithin = json.Duration("verifiedWithinMs"),
            MostCostUsd = json.Amount("mostCostUsd"),
            Tier = json.TextOrNull("tier"),
            Policy = json.TextOrNull("policy"),
        };
        // The engine tells these two from their defaults by whether they were set.
        tool = json.Count("mostCalls") is { } calls ? tool with { MostCalls = calls } : tool;
        return json.TextOrNull("backend") is { } backend ? tool with { Backend = backend } : tool;
    }

    public static EffectClass ClassOf(string name) =>
        name switch
        {
            "irreversible" => EffectClass.Irreversible,
            "pure" => EffectClass.Pure,
            "idempotent" => EffectClass.Idempotent,
            "keyed" => EffectClass.Keyed,
            "probed" => EffectClass.Probed,
            _ => throw JsonMembers.Invalid("class", "pure, idempotent, keyed, probed or irreversible"),
        };
}
