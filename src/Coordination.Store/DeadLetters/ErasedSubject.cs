using System.Text.Json;

namespace Coordination.Store;

/// <summary>Finds the erased run or ballot that a message's body names. Headers name neither a ballot nor the parent of a submission.</summary>
internal static class ErasedSubject
{
    public static async Task<Guid?> FindAsync(IUnitOfWork work, byte[] body, CancellationToken cancellationToken)
    {
        foreach (var id in IdsIn(body).OfType<Guid>())
        {
            if (await ErasureTime.FindAsync(work, id, cancellationToken) is not null)
            {
                return id;
            }
        }

        return null;
    }

    private static Guid?[] IdsIn(byte[] body)
    {
        try
        {
            using var json = JsonDocument.Parse(body);
            var root = json.RootElement;
            return [Id(root, "runId"), Id(root, "ballotId"), Id(Member(root, "parent"), "runId")];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return [];
        }
    }

    private static Guid? Id(JsonElement json, string name) =>
        Member(json, name) is { ValueKind: JsonValueKind.String } text && text.TryGetGuid(out var id) ? id : null;

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;
}
