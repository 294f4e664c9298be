using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Runs;

/// <summary>A run as somebody types it: its id, or the front of it.</summary>
internal static class RunReference
{
    private const string Smallest = "00000000-0000-0000-0000-000000000000";

    public static bool IsValid(string text) => Guid.TryParse(text, out _) || IsFront(text);

    /// <exception cref="CommandFailure">No run begins so, or several do.</exception>
    public static async Task<Guid> FindAsync(Office office, string text, CancellationToken cancellationToken)
    {
        if (Guid.TryParse(text, out var whole))
            return whole;
        var (first, last) = (Guid.Parse(text + Smallest[text.Length..]), Guid.Parse(text + Smallest.Replace('0', 'f')[text.Length..]));
        var found = await office.Views.QueryAsync(
            $"select run_id from coordination.coord_v1_runs where run_id between {first} and {last} order by run_id limit 2",
            row => row.Id("run_id"),
            cancellationToken
        );
        return found switch
        {
            [] => throw new CommandFailure(ExitCode.NotFound, $"There is no run whose id begins with {text}."),
            [var only] => only,
            _ => throw new CommandFailure(
                ExitCode.Usage,
                $"Several run ids begin with {text}, such as {found[0]} and {found[1]}. Give a longer prefix."
            ),
        };
    }

    // The front of an id as it is written, of at least four digits.
    private static bool IsFront(string text) =>
        text.Length is >= 4 and < 36
        && text.Select((c, place) => Smallest[place] == '-' ? c == '-' : char.IsAsciiHexDigit(c)).All(fits => fits);
}
