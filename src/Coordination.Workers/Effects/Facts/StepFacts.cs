using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// The trusted facts of one execution. Nothing is stored, because a replay derives them again from the code and the recorded results. A replay skips a
/// finished call, so the facts that arise inside a call count only there.
/// </summary>
internal sealed class StepFacts(EffectSession session)
{
    public const int MaxFacts = 10_000;

    /// <summary>Each fact is listed under its JSON text, so that a loop may repeat it. The scheduler's lock guards them.</summary>
    private readonly Dictionary<(ScopeScheduler Scope, string Kind), Dictionary<string, JsonElement>> facts = [];
    private int count;

    public void Add(ScopeScheduler scope, string kind, IEnumerable<JsonElement> values)
    {
        var isFull = false;
        lock (session.Scheduler.Gate)
        {
            var known = facts.GetOrAdd((scope, kind));
            foreach (var value in values)
            {
                var text = value.GetRawText();
                isFull |= count == MaxFacts && !known.ContainsKey(text);
                count += count < MaxFacts && known.TryAdd(text, value.Clone()) ? 1 : 0;
            }
        }

        if (isFull)
        {
            session.Warn(
                $"The step has {MaxFacts:N0} trusted facts, and ignores further ones. Trust fewer, or divide the work among child runs."
            );
        }
    }

    /// <summary>Adds the parts of a call's result that its tool declares.</summary>
    public void Derive<T>(EffectTool tool, T result)
    {
        var scope = session.Scheduler.Current.Scope;
        tool.ReadsResult(
            result is JsonElement json ? json : JsonSerializer.SerializeToElement(result, AgentJson.Options),
            trusted =>
            {
                foreach (var (kind, pointer) in tool.Trusts)
                {
                    Add(scope, kind, FactRules.Parts(trusted, pointer));
                }
            }
        );
    }

    /// <summary>Returns the facts that the calling code can use. The caller holds the scheduler's lock.</summary>
    public IEnumerable<JsonElement> Of(string kind)
    {
        for (var scope = session.Scheduler.Current.Scope; scope is not null; scope = scope.Caller?.Scope)
        {
            foreach (var fact in facts.GetValueOrDefault((scope, kind))?.Values.AsEnumerable() ?? [])
            {
                yield return fact;
            }
        }
    }
}
