namespace Coordination.Workers;

// Published text in tests.
public sealed partial class TestAgentContext
{
    private readonly StepTexts published = new();

    /// <summary>The texts that the agent has published with this context, by name, within the same limits as in a worker.</summary>
    public IReadOnlyDictionary<string, string> Published
    {
        get
        {
            lock (published)
            {
                return published.ToDictionary();
            }
        }
    }

    private protected override void Append(string text, string name)
    {
        lock (published)
        {
            published.Append(text, name);
        }
    }
}
