using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// What the functions of tools change in their agent's session and in the <see cref="StateObjects"/>. A function's changes are taken back at its end and
/// applied with its result, so a retry starts from the same state, and a first execution takes the path of a replay. Any other change to an object of the
/// attempt counts as lost.
/// </summary>
/// <param name="walk">Knows the application's types.</param>
/// <param name="shared">The objects that outlive the attempt.</param>
/// <param name="built">The objects that the builder has made for this attempt.</param>
/// <param name="objects">Those of them that are kept.</param>
/// <param name="isTurn">Whether a later turn needs the state too.</param>
internal sealed class ToolState(ObjectWalk walk, IReadOnlySet<object> shared, IReadOnlySet<object> built, StateObjects objects, bool isTurn)
{
    private const string Unnamed = "an object";

    /// <summary>What tools have changed in the session of a turn's agent since it was stored.</summary>
    private readonly Dictionary<string, StoredState?> sessionChanges = new(StringComparer.Ordinal);
    private AgentSession? sessionOfTurn;
    private JsonElement? storedState;

    /// <summary>The first change that cannot be restored.</summary>
    public string? Loss { get; private set; }

    private static SessionEntries? Session => AIAgent.CurrentRunContext?.Session is { } session ? new(session.StateBag) : null;

    /// <summary>Gives the session of a turn what the effects of unfinished turns have changed.</summary>
    /// <param name="session">The session of the conversation's agent.</param>
    /// <param name="stored">The conversation's state.</param>
    public void BeginTurn(AgentSession session, JsonElement? stored)
    {
        (sessionOfTurn, storedState) = (session, stored);
        ApplyTo(session, objects.SessionChanges);
    }

    /// <summary>Call it before a tool's function. It returns what takes the function's changes back, and gives them as notes.</summary>
    /// <param name="function">The tool's function.</param>
    /// <param name="isRecorded">Whether a replay skips it.</param>
    /// <param name="acts">Whether it is an effect, whose changes must outlast a turn that does not complete.</param>
    public Func<JsonElement?> Watch(AIFunction function, bool isRecorded, bool acts = false)
    {
        var tool = Text.Bounded(function.Name, 100);
        var before = Try(() => Take(function, isRecorded));
        return () =>
            before is not null
            && Try(() => TakeBack(before, tool, acts && isTurn)) is { } changes
            && (changes.Objects.Count + changes.Session.Count > 0 || changes.ConversationState is not null)
                ? JsonSerializer.SerializeToElement(changes, JsonSerializerOptions.Web)
                : null;

        // An error of this class must not count as the function's.
        T? Try<T>(Func<T> work)
            where T : class
        {
            try
            {
                return work();
            }
            catch (Exception error) when (error is PermanentFailure || LiveValue.IsRefusal(error))
            {
                Lose($"The state that the tool '{tool}' can change cannot be recorded as JSON. {error.Message}");
                return null;
            }
        }
    }

    /// <summary>Returns what names a changed field of the application's context and history providers. The framework expects their state in the session.</summary>
    public Func<string?> WatchProviders()
    {
        var kept = objects.Values.ToHashSet(ReferenceEqualityComparer.Instance);
        object[] providers = [.. built.Where(part => part is AIContextProvider or ChatHistoryProvider)];
        var before = Image();
        return () => FieldImage.Difference(before, Image(), Unnamed);

        FieldImage? Image() => FieldImage.Of(providers, walk, (part, _) => shared.Contains(part) || kept.Contains(part));
    }

    /// <exception cref="PermanentFailure">The changes no longer fit their objects.</exception>
    public void Apply(JsonElement? notes)
    {
        try
        {
            if (notes?.Deserialize<Changes>(JsonSerializerOptions.Web) is { } changes)
            {
                Apply(changes.Objects);
                ApplyTo(AIAgent.CurrentRunContext?.Session, changes.Session);
            }
        }
        catch (Exception error) when (LiveValue.IsRefusal(error))
        {
            throw new PermanentFailure($"What a tool has changed does not fit the agent's state. {error.Message}");
        }
    }

    private void ApplyTo(AgentSession? session, Dictionary<string, StoredState?> changes)
    {
        if (session is null || changes.Count == 0)
        {
            return;
        }

        new SessionEntries(session.StateBag).Apply(changes);
        lock (sessionChanges)
        {
            foreach (var (key, value) in session == sessionOfTurn ? changes : [])
            {
                sessionChanges[key] = value;
            }
        }
    }

    /// <summary>Returns the conversation's state with the changes of the function that has just ended; null if the agent has no state.</summary>
    private JsonObject? InterimState(Dictionary<string, StoredState?> ofSession)
    {
        Dictionary<string, StoredState?> all;
        lock (sessionChanges)
        {
            all = new(sessionChanges, StringComparer.Ordinal);
        }

        foreach (var (key, value) in AIAgent.CurrentRunContext?.Session == sessionOfTurn ? ofSession : [])
        {
            all[key] = value;
        }

        return all.Count > 0 || objects.Values.Any() ? objects.Interim(storedState, all) : null;
    }

    private void Apply(Dictionary<string, StoredState> changes)
    {
        foreach (var (name, value) in changes.Count == 0 ? [] : objects.Now().Where(one => changes.ContainsKey(one.Key)))
        {
            value.Take(changes[name]);
        }
    }

    private Before Take(AIFunction function, bool isRecorded)
    {
        var session = Session;
        var entries = session?.Now() ?? [];
        var ofSession = entries.Values.SelectMany(entry => entry.Live?.Objects ?? []).ToHashSet(ReferenceEqualityComparer.Instance);
        var captured = ObjectWalk.From([function], part => part is AITool, shared).Where(part => walk.IsOfApplication(part.GetType()));
        object[] roots = [.. captured, .. objects.Values];
        var images = entries.ToDictionary(entry => entry.Key, entry => ImageOf(entry.Value.Live?.Value), StringComparer.Ordinal);
        return new(objects.Now(), session, entries, images, Image(), Image);

        FieldImage? Image() => FieldImage.Of(roots, walk, IsOutside);

        // A closure that was made while the agent ran may hold a service. Its own variables last for one run of the agent.
        bool IsOutside(object part, object? holder) =>
            holder is not null
            && !built.Contains(part)
            && (
                shared.Contains(part)
                || ofSession.Contains(part)
                || ((holder == roots || IsLateClosure(holder)) && !(isRecorded && IsLateClosure(part)))
            );
    }

    private bool IsLateClosure(object part) =>
        !built.Contains(part) && part.GetType().IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    private FieldImage? ImageOf(object? value) => FieldImage.Of(value, walk, (part, _) => shared.Contains(part));

    /// <summary>Compares the fields twice: taking the changes back must give the earlier ones, and applying them the later ones.</summary>
    private Changes TakeBack(Before before, string tool, bool notesState)
    {
        var ofSession = ChangesOfSession(before, tool);
        var (changes, after) = (new Changes([], ofSession, notesState ? InterimState(ofSession) : null), before.ImageNow());
        foreach (var (name, earlier) in before.Objects)
        {
            if (earlier.Now() is var later && !JsonElement.DeepEquals(earlier.Json, later.Json))
            {
                changes.Objects[name] = later.Since(earlier);
            }
        }

        changes.Session.Keys.ToList().ForEach(key => before.Session!.Revert(key, before.Entries.GetValueOrDefault(key)));
        RevertObjects();
        var lost = FieldImage.Difference(before.Image, before.ImageNow(), Unnamed);
        if (lost is null && changes.Objects.Count > 0)
        {
            Apply(changes.Objects);
            lost = FieldImage.Difference(after, before.ImageNow(), Unnamed);
            RevertObjects();
        }

        if (lost is not null)
        {
            Lose(
                $"The tool '{tool}' has changed {lost}, which {(isTurn ? "the next turn" : "a replay")} would lack. Keep it in the agent's session, or in "
                    + "the public properties of an object that the builder passes to DurableAgentScope.State. Create a cache or a client outside the builder."
            );
        }

        return changes;

        void RevertObjects() => changes.Objects.Keys.ToList().ForEach(name => before.Objects[name].Revert());
    }

    private Dictionary<string, StoredState?> ChangesOfSession(Before before, string tool)
    {
        var (changes, now) = (new Dictionary<string, StoredState?>(StringComparer.Ordinal), before.Session?.Now() ?? []);
        foreach (var key in before.Entries.Keys.Union(now.Keys, StringComparer.Ordinal))
        {
            var (earlier, later) = (before.Entries.GetValueOrDefault(key), now.GetValueOrDefault(key));
            if (earlier is null || later is null || !JsonElement.DeepEquals(earlier.Json, later.Json))
            {
                changes[key] = later is null ? null : later.Live?.Since(earlier?.Live) ?? new(later.Json, []);
            }

            if (
                ImageOf(later?.Live?.Value) is { } image
                && FieldImage.Difference(before.ImagesOfEntries.GetValueOrDefault(key), image, Unnamed) is not null
                && FieldImage.Difference(image, ImageOf(later!.Json.Deserialize(later.Type!, later.Options)), Unnamed) is { } lost
            )
            {
                Lose(
                    $"The tool '{tool}' has changed '{key}' in the agent's session, whose JSON does not restore {lost}. Make that a public property with a setter."
                );
            }
        }

        return changes;
    }

    private void Lose(string problem)
    {
        if (UnrecordedWork.OfCaller is { } work)
        {
            Loss ??= problem;
            work.Changed(problem);
        }
    }

    /// <summary>The notes of one call. A session's entry is null if the function has removed it.</summary>
    private sealed record Changes(
        Dictionary<string, StoredState> Objects,
        Dictionary<string, StoredState?> Session,
        [property: JsonPropertyName(ConversationRules.StateNote)] JsonObject? ConversationState
    );

    /// <summary>The state before one function. The image is that of the kept objects, and of all that the function has captured.</summary>
    private sealed record Before(
        Dictionary<string, LiveValue> Objects,
        SessionEntries? Session,
        Dictionary<string, SessionEntries.Entry> Entries,
        Dictionary<string, FieldImage?> ImagesOfEntries,
        FieldImage? Image,
        Func<FieldImage?> ImageNow
    );
}
