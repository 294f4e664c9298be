using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Host.CommandLine;
using Coordination.Host.Exports;

namespace Coordination.Host.Agents;

/// <summary>The files of <c>contracts export</c>.</summary>
internal static class ContractFiles
{
    private const int MaxModuleMegabytes = 64;

    private static readonly JsonSerializerOptions Indented = new(JsonSerializerOptions.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = AgentJson.Options.Encoder,
    };

    public static IEnumerable<(string Name, string Text)> Schemas(ExportedContract contract) =>
        [
            ($"{contract.Name}.json", AnnouncedForm(contract).ToJsonString(Indented) + "\n"),
            ($"{contract.Name}.schema.json", GeneratorSchema.Of(contract).ToJsonString(Indented) + "\n"),
        ];

    /// <summary>Refuses to replace a file that a person has written, because a module's name is a common one.</summary>
    public static IEnumerable<(string Name, string Text)> Module(ContractModule module, ModuleLanguage language, string folder)
    {
        var path = Path.Combine(folder, language.File);
        if (File.Exists(path) && !IsReplaceable(TextFile.Read(path, MaxModuleMegabytes)))
            throw new CommandFailure(
                ExitCode.Usage,
                $"This command has not written '{path}', so it does not replace it. Choose another folder."
            );
        yield return (language.File, language.Write(module, new DirectoryInfo(folder).Name));
        if (language.Marker is { } marker)
            yield return (marker, "");
    }

    /// <summary>Returns the paths of the files.</summary>
    public static async Task<List<string>> WriteAsync(
        IEnumerable<(string Name, string Text)> files,
        string folder,
        CancellationToken cancellationToken
    )
    {
        var written = new List<string>();
        try
        {
            Directory.CreateDirectory(folder);
            foreach (var (name, text) in files)
            {
                written.Add(Path.Combine(folder, name));
                await File.WriteAllTextAsync(written[^1], text, cancellationToken);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailure(ExitCode.Usage, $"The folder '{folder}' cannot be written: {error.Message}", inner: error);
        }
        return written;
    }

    private static bool IsReplaceable(string text) => text.Length == 0 || text.Contains(SourceText.Notice, StringComparison.Ordinal);

    private static JsonObject AnnouncedForm(ExportedContract contract)
    {
        var form = new JsonObject
        {
            ["name"] = contract.Name,
            ["input"] = JsonSerializer.SerializeToNode(contract.Input),
            ["output"] = JsonSerializer.SerializeToNode(contract.Output),
        };
        if (contract.OwnAgentType is { } agentType)
            form["agentType"] = agentType;
        return form;
    }
}
