using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests.Exports;

/// <summary>A folder with a module in each language for the contracts of each language, and with the programs that use them.</summary>
public sealed class GeneratedModules : IAsyncLifetime
{
    public static readonly string[] Languages = ["csharp", "python", "typescript"];
    public static readonly string Sdks = Path.Combine(ManualBlock.Root, "sdks");
    private static readonly string Programs = Path.Combine(ManualBlock.Root, "tests/Coordination.Host.Tests/Exports/programs");

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-modules-");
    private readonly Dictionary<string, JsonNode> results = new(StringComparer.Ordinal);

    public static string[] Python => ["env", $"PYTHONPATH={Sdks}/python/src", $"MYPYPATH={Sdks}/python/src", PythonEnvironment.Interpreter];

    /// <summary>For each owner, the inputs of its <c>shop.v1</c>, and what a round trip must make of them.</summary>
    public Dictionary<string, List<(JsonNode Given, JsonNode Expected)>> Samples { get; } = new(StringComparer.Ordinal);

    public string PathOf(string name) => Path.Combine(folder.FullName, name);

    public string[] Program(string language, string name) =>
        language == "python" ? [.. Python, PathOf($"{name}.py")] : [NodeEnvironment.Current, PathOf($"{name}.ts")];

    public string[] SourceOf(string owner) =>
        owner == "csharp" ? ["--assembly", typeof(Awkward).Assembly.Location, "--agent", "awkward"] : ["--", .. Program(owner, "owner")];

    public async ValueTask InitializeAsync()
    {
        foreach (var file in Directory.GetFiles(Programs))
            File.Copy(file, PathOf(Path.GetFileName(file)));
        await File.WriteAllTextAsync(PathOf("package.json"), """{ "type": "module" }""");
        Directory.CreateDirectory(PathOf("node_modules"));
        Directory.CreateSymbolicLink(PathOf("node_modules/coordination-agents"), $"{Sdks}/typescript");
        foreach (var package in (string[])["zod", "@types"])
            Directory.CreateSymbolicLink(PathOf($"node_modules/{package}"), $"{Sdks}/typescript/node_modules/{package}");

        var written = JsonNode.Parse(await File.ReadAllTextAsync(PathOf("samples.json")))!;
        written["csharp"] = DotNetSamples();
        foreach (var owner in Languages)
        {
            Samples[owner] = SamplesOf(written[owner]!);
            await Task.WhenAll(Languages.Select(language => ExportAsync($"from_{owner}", ["--language", language, .. SourceOf(owner)])));
        }
        var given = Samples.ToDictionary(owner => owner.Key, owner => owner.Value.Select(one => one.Given), StringComparer.Ordinal);
        await File.WriteAllTextAsync(PathOf("given.json"), JsonSerializer.Serialize(given));
    }

    public ValueTask DisposeAsync()
    {
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    public async Task ExportAsync(string to, string[] words)
    {
        var typed = await Typed.RunAsync(["contracts", "export", "--json", "--to", PathOf(to), .. words]);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        typed.Json.GetProperty("files").GetArrayLength().ShouldBeGreaterThan(0);
    }

    /// <summary>Returns what the modules of a language make of the samples. Each language runs once.</summary>
    public async Task<JsonNode> ResultsAsync(string language)
    {
        if (!results.TryGetValue(language, out var known))
        {
            results[language] = known =
                language == "csharp"
                    ? await CompileAndRunAsync()
                    : JsonNode.Parse(await RunAsync([.. Program(language, "user"), "given.json"]))!;
        }
        return known;
    }

    /// <summary>Returns the standard output of a command that must succeed.</summary>
    public async Task<string> RunAsync(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = folder.FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using var kill = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        var printed = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0, string.Concat(printed));
        return printed[0];
    }

    private static JsonObject DotNetSamples()
    {
        var example = JsonSerializer.SerializeToNode(Awkward.Example, AgentJson.Options)!;
        var withoutNote = example.DeepClone().AsObject();
        withoutNote.Remove("note");
        return new()
        {
            ["valid"] = new JsonArray(example, withoutNote),
            ["defaults"] = new JsonObject
            {
                ["count"] = 3,
                ["currency"] = Awkward.Hostile,
                ["state"] = "onHold",
                ["reference"] = null,
            },
            ["variants"] = JsonNode.Parse(
                """[{ "note": "a", "class": "open", "pet": { "$type": "dog", "name": "Rex", "friend": null } }]"""
            ),
            ["faults"] = JsonNode.Parse("""[{ "id": "much too long" }, { "count": 101 }, { "state": "lost" }, { "parts": null }]"""),
        };
    }

    /// <summary>Variants, faults and defaults name members of the first valid sample.</summary>
    private static List<(JsonNode Given, JsonNode Expected)> SamplesOf(JsonNode written)
    {
        var defaults = written["defaults"]!.AsObject();
        var withoutDefaults = With(defaults);
        foreach (var (name, _) in defaults)
            withoutDefaults.Remove(name);
        return
        [
            .. written["valid"]!.AsArray().Select(one => (one!, one!)),
            .. written["variants"]!.AsArray().Select(one => (With(one), With(one))),
            .. written["faults"]!.AsArray().Select(one => (With(one), (JsonNode)"refused")),
            (withoutDefaults, With(defaults)),
        ];

        JsonObject With(JsonNode? members)
        {
            var sample = written["valid"]![0]!.DeepClone().AsObject();
            foreach (var (name, value) in members!.AsObject())
                sample[name] = value?.DeepClone();
            return sample;
        }
    }

    private async Task<JsonNode> CompileAndRunAsync()
    {
        var runtime = RuntimeEnvironment.GetRuntimeDirectory();
        var dotnet = Path.GetFullPath(Path.Combine(runtime, "../../.."));
        var compiler =
            Directory.GetDirectories(Path.Combine(dotnet, "sdk"), $"{Environment.Version.Major}.*")[0] + "/Roslyn/bincore/csc.dll";
        var references = Directory.GetFiles(runtime, "System.*.dll").Append(typeof(AgentContract).Assembly.Location);
        await RunAsync([
            Path.Combine(dotnet, "dotnet"),
            compiler,
            "-target:library",
            "-warnaserror",
            "-doc:Generated.xml",
            "-out:Generated.dll",
            .. references.Select(file => $"-reference:{file}"),
            .. Languages.Select(owner => $"from_{owner}/Contracts.g.cs"),
        ]);

        var assembly = System.Reflection.Assembly.Load(await File.ReadAllBytesAsync(PathOf("Generated.dll")));
        var read = new JsonObject();
        foreach (var owner in Languages)
        {
            var agents = assembly.GetType($"From{owner}.Agents", throwOnError: true, ignoreCase: true)!;
            var contract = (AgentContract)agents.GetProperty("Shop")!.GetValue(null)!;
            read[owner] = new JsonArray([.. Samples[owner].Select(one => RoundTrip(one.Given, contract.InputType))]);
            read.TryAdd("agentType", contract.AgentType);
        }
        return read;
    }

    private static JsonNode? RoundTrip(JsonNode given, Type type)
    {
        try
        {
            var value = AgentJson.ReadAs(JsonSerializer.SerializeToElement(given), type, AgentJson.Reading)!;
            return System.ComponentModel.DataAnnotations.Validator.TryValidateObject(value, new(value), null, validateAllProperties: true)
                ? JsonSerializer.SerializeToNode(WholeJson.Of(value, type))
                : "refused";
        }
        catch (JsonException)
        {
            return "refused";
        }
    }
}
