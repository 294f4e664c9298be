using System.Text.Json;

namespace TicketTriage.Dining;

/// <summary>What one language model did as a dining philosopher. The file NOTICE names the source and its licence.</summary>
/// <param name="Episodes">The recorded episodes.</param>
/// <param name="Deadlocked">Those that ended in a deadlock.</param>
/// <param name="Moves">For each <see cref="DiningTable.SituationOf">situation</see>, how often the model chose each move.</param>
public sealed record RecordedModel(string Name, int Episodes, int Deadlocked, Dictionary<string, Dictionary<string, int>> Moves)
{
    public static IReadOnlyList<RecordedModel> All { get; } = Load();

    /// <summary>Draws a move with the frequency that the model had in this situation.</summary>
    public string Choose(string situation, Random random)
    {
        var counts = Moves[situation];
        var drawn = random.Next(counts.Values.Sum());
        return counts.First(move => (drawn -= move.Value) < 0).Key;
    }

    private static List<RecordedModel> Load()
    {
        using var file = typeof(RecordedModel).Assembly.GetManifestResourceStream("recorded-models.json")!;
        return JsonSerializer.Deserialize<List<RecordedModel>>(file, JsonSerializerOptions.Web)!;
    }
}
