using Coordination.Testing;

namespace Coordination.Workers.Tests.Http;

/// <summary>Runs one effect against a journal in memory.</summary>
internal sealed class Trial(EffectClass effectClass, string defaults = TestDefaults.Newest)
{
    public const string Done = "done";
    public const string InDoubt = "in doubt";
    public const string Failed = "failed";

    private readonly MemoryJournal journal = new(TimeProvider.System);
    private TestAgentContext? context;

    public int Calls { get; private set; }

    public string Key { get; private set; } = "";

    public Exception? Error { get; private set; }

    public string? Question => (Error as InputRequiredException)?.Question;

    public List<string> Marks { get; } = [];

    public TestAgentContext Context => context ??= new TestAgentContext(journal) { Defaults = defaults };

    public async Task<int> CommittedRequestsAsync() =>
        (await journal.LoadAsync(CancellationToken.None)).Count(record => record.Tool == "http-request");

    public async Task NextAttemptAsync() => context = await Context.NextAttemptAsync();

    public async Task ResolveAsync(string verdict) =>
        context = await Context.NextAttemptAsync(Context.Question!.QuestionId, new { verdict });

    public async Task<string> RunAsync(Func<CancellationToken, Task> function)
    {
        Error = await Record.ExceptionAsync(() =>
            Context.Effect(
                "pay",
                effectClass,
                new { order = 7 },
                (key, token) =>
                {
                    (Key, Calls) = (key, Calls + 1);
                    return function(token);
                }
            )
        );
        await Context.SessionIfAny.FlushAsync();
        var records = await journal.LoadAsync(CancellationToken.None);
        Marks.Clear();
        Marks.AddRange(records.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail!));
        return Error switch
        {
            null => Done,
            InputRequiredException => InDoubt,
            EffectFailure { Retryable: false } => Failed,
            _ => Error.ToString(),
        };
    }
}
