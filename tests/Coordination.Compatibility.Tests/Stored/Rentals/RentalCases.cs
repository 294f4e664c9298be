using System.Text;
using System.Text.Json;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// The work under the defaults 0.6. A program in each language leaves the same runs: <see cref="RentalProgram"/>, and those in <c>Programs/0.6</c>. Before
/// it waits, each rental has caught a failure, been refused a guarded call and saved two checkpoints.
/// </summary>
internal static class RentalCases
{
    /// <summary>The folder of the programs, and the defaults under which their stored steps began.</summary>
    public const string Release = "0.6";

    public const string CSharp = "csharp";

    /// <summary>Waits for an answer.</summary>
    public const string Asked = "asked";

    /// <summary>Its guard has stopped a model's call, which waits for an operator.</summary>
    public const string Stopped = "stopped";

    /// <summary>Waits for a ballot. Two voters disagree, and the last is in the middle of its second call.</summary>
    public const string Voted = "voted";

    /// <summary>Waits for an answer, and a later release cancels it.</summary>
    public const string Waiting = "waiting";

    /// <summary>Was cancelled, and its last undo has failed.</summary>
    public const string Owed = "owed";

    /// <summary>Was cancelled, and is in the middle of its last undo.</summary>
    public const string Undoing = "undoing";

    public static readonly string[] Languages = [CSharp, .. SdkProgram.Sdks];

    public static readonly string[] Voters = ["north", "south", "west"];

    /// <summary>The completed turn, the waiting one, and the one that is sent after the upgrade. Each name is also the message's id and text.</summary>
    public static readonly string[] Turns = ["photo-1", "photo-2", "photo-3"];

    public static string ConsensusFile => Path.Combine(SdkProgram.FolderOf(Release), "consensus.json");

    public static string ToolsFile => Path.Combine(SdkProgram.FolderOf(Release), "tools.json");

    /// <summary>Returns the beginning of the stored files' names.</summary>
    public static string FilesOf(string language, string database) => $"{language}-{Release}-{database}";

    /// <summary>Returns the data URL of a turn's file, whose bytes are no valid UTF-8.</summary>
    public static string PhotoOf(string turn) =>
        $"data:image/png;base64,{Convert.ToBase64String([0x89, 0xFF, 0, .. Encoding.UTF8.GetBytes(turn)])}";

    /// <summary>Starts an SDK's program and its host, both with these defaults.</summary>
    public static Task StartAsync(SdkInstallation installation, SdkProgram program, Warehouse warehouse, string defaults) =>
        installation.StartAsync(
            [.. program.Command("rentals", Release), defaults],
            [
                .. warehouse.Variables,
                ("Coordination__Defaults", defaults),
                ("Coordination__ConsensusFile", ConsensusFile),
                ("Coordination__Api__ToolsFile", ToolsFile),
                ("DOTNET_ENVIRONMENT", "Development"),
            ]
        );

    /// <summary>Sends a turn with its file as a chat page does, and returns its run.</summary>
    public static async Task<Guid> ChatAsync(SdkInstallation installation, string turn)
    {
        using var http = new HttpClient { BaseAddress = new Uri(installation.Url) };
        await installation.UntilAsync(
            async () => (await http.GetStringAsync(new Uri("api/v1/openapi.json", UriKind.Relative))).Length > 0,
            "the API"
        );
        var message = $$"""
            { "id": "{{turn}}", "role": "user", "parts": [
              { "type": "text", "text": "{{turn}}" },
              { "type": "file", "mediaType": "image/png", "filename": "{{turn}}.png", "url": "{{PhotoOf(turn)}}" }] }
            """;
        using var request = new HttpRequestMessage(HttpMethod.Post, "api/v1/agents/desk/chat");
        request.Content = JsonContent.Create(new { id = "ada", messages = new[] { JsonElement.Parse(message) } });
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException(await response.Content.ReadAsStringAsync());
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync());
        while (await events.ReadLineAsync() is { } line)
        {
            if (line.Contains("\"messageId\"", StringComparison.Ordinal))
                return JsonElement.Parse(line["data:".Length..]).GetProperty("messageId").GetGuid();
        }
        throw new InvalidOperationException($"The stream of '{turn}' names no run.");
    }
}
