using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// An effect that an agent requests: its tool, arguments and key. The key is <c>base32(sha256(tenant | run | step | tool@major | scope...))</c>. It
/// excludes the attempt, the message, the time and all arguments outside the scope, so a repeated request for the same effect gets the same key.
/// </summary>
internal sealed record EffectIntent
{
    public required EffectTool Tool { get; init; }
    public required string Key { get; init; }

    /// <summary>Canonical JSON.</summary>
    public required byte[] Args { get; init; }

    /// <summary>The arguments as the function gets them, without the normalization of their text.</summary>
    public JsonElement GivenArgs { get; init; }

    /// <summary>The arguments for the journal, if the canonical form has changed a text. An undo must get the text that the target has got.</summary>
    public byte[]? VerbatimArgs { get; init; }

    /// <summary>Whether the call was admitted in such a way that its result supplies the facts of <see cref="EffectTool.Trusts"/>.</summary>
    public bool SuppliesFacts { get; init; }

    /// <summary>What the effect takes from the limits of its guard; null if nothing is summed.</summary>
    public GuardedAmounts? Amounts { get; init; }

    /// <summary>SHA-256 of <see cref="Args"/> in hex: the same key with another hash is a conflict.</summary>
    public required string ArgsHash { get; init; }

    /// <summary>Identifies the request in a history: the <see cref="ArgumentHash"/>, and the repetition if the caller has numbered it.</summary>
    public string? RequestHash { get; init; }

    public Request Request =>
        new(IsKept ? RequestKind.Effect : RequestKind.Read, Tool.Id, RequestHash)
        {
            Arguments = IsKept ? Args : null,
            Content = () => Divergence.NodeOf(UntrustedJson.Parse(Args)),
        };

    /// <summary>Numbers the requests that the agent's own code has made for this key in this execution, from 1; 0 for any other request.</summary>
    public int Ordinal { get; init; }

    /// <summary>The scope's values for a person to read, canonical.</summary>
    public string ScopeText { get; init; } = "";

    /// <summary>Identifies the business effect across runs; null without <see cref="EffectTool.OncePer"/>.</summary>
    public string? Guard { get; init; }

    /// <summary>The effect's identity in both <see cref="CanonicalForms"/> of its arguments, or in both orders of their sets; empty if they have only one.</summary>
    public EffectIdentity[] Forms { get; init; } = [];

    /// <summary>The identity that this intent does not use, but a released process may have used.</summary>
    public EffectIdentity? OtherForm => Array.Find(Forms, form => form.ArgsHash != ArgsHash);

    /// <summary>The guard in each form. The order is fixed, so that two reservations cannot deadlock.</summary>
    public IEnumerable<string> Guards => Guard is null ? [] : Forms.Select(form => form.Guard!).Append(Guard).Distinct();

    /// <summary>The decision that should allow the effect; null if the agent passed none.</summary>
    public DecisionToken? Decision { get; init; }

    /// <summary>The hashes of the step's input, if the arguments are that input as the agent's type has converted it.</summary>
    public string[] InputHashes { get; init; } = [];

    /// <summary>Whether an intent is written before the call. Reads are free to repeat and have none.</summary>
    public bool IsAnnounced { get; init; } = true;

    /// <summary>Whether the effect has its own row, which keeps two processes from both executing it. Reads and model calls have none.</summary>
    public bool IsKept { get; init; } = true;

    /// <summary>The stop scopes of this call, to be appended to those of its step.</summary>
    public string CallScopes => StopScopes.OfCall(Tool.Id, Args);

    /// <summary>What a model is asked for; null for a tool.</summary>
    public ModelCall? Model { get; init; }

    /// <summary>The prompt of a model call. It is built only if the journal keeps it.</summary>
    public Lazy<PromptPart[]>? Prompt { get; init; }

    /// <summary>
    /// Checks the target before each intent, and never in a replay. Returns why the call is refused, or null. Throws <see cref="CallFailedException"/> if it
    /// cannot reach the target.
    /// </summary>
    public Func<CancellationToken, Task<string?>>? TargetCheck { get; init; }

    /// <inheritdoc cref="ToolNotes.IsStateful"/>
    public bool IsStateful { get; init; }

    public RepeatRules? Rules { get; init; }

    /// <summary>Whether the agent has seen a part of the call's result. If the call then fails, the step replays instead of retrying in place.</summary>
    public Func<bool>? HasPartialResult { get; init; }

    /// <summary>The caller's own token. If it interrupts the call, the target has not failed.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <exception cref="ArgumentException">The arguments lack a member of the scope, or the tool's declaration is not valid.</exception>
    public static EffectIntent Of(
        EffectTool tool,
        object? args,
        string tenant,
        Guid runId,
        string step,
        DecisionToken? decision = null,
        bool sortsSets = false
    )
    {
        tool = tool.Checked();
        if (decision is not null && tool.Class == EffectClass.Pure)
        {
            throw new ArgumentException($"Effect tool '{tool.Name}' only reads: it needs no decision.", nameof(decision));
        }

        var given = args is JsonElement element ? element : WholeJson.Identifying(args);
        var json = SetOrder.Apply(given, args, typeof(object), sortsSets);
        var scope = tool.Scope.Select(path => Member(tool, json, path)).ToArray();
        // No JSON value begins like this part, so it cannot collide with a member of the scope.
        string[] named = tool.Key is null ? [] : [$"key={tool.Key}"];
        var forms = CanonicalForms.Of(json);
        var canonical = IdentityIn(0);
        return new EffectIntent
        {
            Tool = tool,
            Args = canonical.Args,
            GivenArgs = given,
            VerbatimArgs = forms.Length > 1 ? forms[^1] : null,
            ArgsHash = canonical.ArgsHash,
            Key = canonical.Key,
            ScopeText = string.Join(", ", tool.Scope.Zip(scope, (path, value) => $"{path}={value[0]}").Concat(named)),
            Guard = canonical.Guard,
            Forms =
                forms.Length > 1 ? [canonical, IdentityIn(^1)]
                : Unsorted() is { } unsorted ? [canonical, unsorted]
                : [],
            Decision = decision,
            IsKept = tool.Class != EffectClass.Pure,
            IsAnnounced = tool.Class != EffectClass.Pure,
        };

        // A decision, or a reservation under older defaults, has a set in the order of its items.
        EffectIdentity? Unsorted() =>
            sortsSets
            && !JsonElement.DeepEquals(given, json)
            && Of(tool, args, tenant, runId, step) is var other
            && other.ArgsHash != canonical.ArgsHash
                ? new(other.Key, other.Args, other.ArgsHash, other.Guard)
                : null;

        EffectIdentity IdentityIn(Index form)
        {
            string[] values = [.. scope.Select(value => value[form]), .. named];
            return new EffectIdentity(
                EffectKey.Of(tenant, runId, step, tool.Id, values),
                forms[form],
                Convert.ToHexStringLower(SHA256.HashData(forms[form])),
                tool.OncePer is null ? null : EffectKey.Of(tenant, Guid.Empty, "", tool.Id, values)
            );
        }
    }

    public EffectIntent In(EffectIdentity form) =>
        this with
        {
            Key = form.Key,
            Args = form.Args,
            ArgsHash = form.ArgsHash,
            Guard = form.Guard,
        };

    /// <summary>Derives the key of each form from the hash of its arguments.</summary>
    public EffectIntent KeyedBy(Func<string, string> keyOf) =>
        this with
        {
            Key = keyOf(ArgsHash),
            Forms = [.. Forms.Select(form => form with { Key = keyOf(form.ArgsHash) })],
        };

    private static string[] Member(EffectTool tool, JsonElement json, string path)
    {
        var at = json;
        foreach (var name in path.Split('.'))
        {
            if (at.ValueKind != JsonValueKind.Object || !at.TryGetProperty(name, out at) || at.ValueKind == JsonValueKind.Null)
            {
                throw new ArgumentException(
                    $"Effect tool '{tool.Name}': the arguments have no '{path}', which its scope names; JSON names are camelCase. Without it two effects could not be told apart.",
                    nameof(json)
                );
            }
        }

        return Array.ConvertAll(CanonicalForms.Of(at), System.Text.Encoding.UTF8.GetString);
    }
}

/// <summary>The parts of an <see cref="EffectIntent"/> that depend on how its text is normalized.</summary>
internal sealed record EffectIdentity(string Key, byte[] Args, string ArgsHash, string? Guard);

/// <summary>Describes a call of a model.</summary>
/// <param name="Lookup">The names of the requested model.</param>
/// <param name="MaxOutputTokens">The limit on the output, if the caller has set one.</param>
/// <param name="Price">The price that the caller has passed, if any.</param>
/// <param name="PromptBytes">Measures the prompt, which only a budget or a limit on tokens needs.</param>
internal sealed record ModelCall(PriceLookup Lookup, int? MaxOutputTokens, ModelPrice? Price, Func<long> PromptBytes)
{
    public const string EmbeddingOperation = "embeddings";

    /// <summary>The remedy for an answer that is too large to record.</summary>
    public const string ShorterAnswer =
        "Limit the output tokens, or ask for fewer or smaller files. To generate a large file, call the provider in an effect that stores the file "
        + "and returns its id.";

    /// <summary>The same for embeddings.</summary>
    public const string FewerEmbeddings = "Send fewer inputs in one call, or ask for fewer dimensions.";

    /// <summary>Without a limit, an answer is expected to have this many tokens. A limit per minute is corrected by the real usage afterwards.</summary>
    private const int UsualOutput = 500;

    /// <summary>The requested model, if the client names it.</summary>
    public string? Name => Lookup.Model;

    /// <summary>The operation's name in the OpenTelemetry conventions.</summary>
    public string Operation { get; init; } = "chat";

    /// <summary>What spans and metrics say about the provider and the request.</summary>
    public KeyValuePair<string, object?>[] Tags { get; init; } = [];

    public CallRoute Route { get; init; } = new(0, null, null, HasFallback: false, null);

    /// <summary>Whether the client makes its own GenAI span for the call.</summary>
    public bool IsInstrumented { get; init; }

    /// <summary>Adds the request and the response to the call's span. The flag includes the messages.</summary>
    public Action<Activity, bool>? Describe { get; init; }

    /// <summary>The estimate for a limit on tokens per minute.</summary>
    public long LikelyTokens => PromptBytes() / 4 + Math.Clamp(MaxOutputTokens ?? UsualOutput, 0, UsualOutput);
}

/// <summary>Where one try of a model call goes.</summary>
/// <param name="Index">The model's position in its chain.</param>
/// <param name="Backend">The declared backend that the model names, if any.</param>
/// <param name="Endpoint">The name under which its limit is learned otherwise.</param>
/// <param name="HasFallback">Whether another model can answer instead.</param>
/// <param name="Verdicts">Set if a check will judge the answer. It takes the callback for the verdict.</param>
internal sealed record CallRoute(int Index, string? Backend, string? Endpoint, bool HasFallback, Action<Action<bool?>>? Verdicts)
{
    /// <summary>The backends that the models of the chain name.</summary>
    public IReadOnlyList<string> Named { get; init; } = [];
}

/// <summary>Tells a chain of models to try its next one. It never reaches an agent.</summary>
internal sealed class RouteUnavailableException(string cause) : Exception(cause);
