using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Npgsql;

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
        await using var command = office.Database.CreateCommand(
            "select run_id from coordination.coord_v1_runs where run_id between $1 and $2 order by run_id limit 2"
        );
        command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = Guid.Parse(text + Smallest[text.Length..]) });
        command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = Guid.Parse(text + Smallest.Replace('0', 'f')[text.Length..]) });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        if (!await reader.ReadAsync(cancellationToken))
            throw new CommandFailure(ExitCode.NotFound, $"There is no run whose id begins with {text}.");
        var found = reader.GetGuid(0);
        return await reader.ReadAsync(cancellationToken)
            ? throw new CommandFailure(
                ExitCode.Usage,
                $"Several run ids begin with {text}, such as {found} and {reader.GetGuid(0)}. Give a longer prefix."
            )
            : found;
    }

    // The front of an id as it is written, of at least four digits.
    private static bool IsFront(string text) =>
        text.Length is >= 4 and < 36
        && text.Select((c, place) => Smallest[place] == '-' ? c == '-' : char.IsAsciiHexDigit(c)).All(fits => fits);
}
