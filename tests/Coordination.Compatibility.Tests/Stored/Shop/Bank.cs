namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// The counting target outside: a list of what was asked of it, kept in a file that outlasts the process. It books a key once; of a request without a key it books every one.
/// </summary>
internal sealed class Bank(string file)
{
    private readonly Lock gate = new();

    /// <summary>Lines of verb, order and key, in the order they came. <c>again</c> is a repeated key, which changed nothing.</summary>
    public IReadOnlyList<string> Book
    {
        get
        {
            lock (gate)
            {
                return File.Exists(file) ? File.ReadAllLines(file) : [];
            }
        }
    }

    public CallLog Calls { get; } = new(file + ".calls");

    public bool Knows(string key) => Book.Any(line => line.EndsWith(' ' + key, StringComparison.Ordinal));

    public void Refund(string order, string? key) => Enter("refund", order, key);

    public void TakeBack(string order, string key) => Enter("take-back", order, key);

    /// <summary>Books a turn of a model.</summary>
    public void Charge(string turn, string order) => Enter(turn, order, key: null);

    private void Enter(string verb, string order, string? key)
    {
        lock (gate)
        {
            var word = key is not null && Knows(key) ? "again" : verb;
            File.AppendAllText(file, $"{word} {order} {key ?? "-"}\n");
        }
    }
}
