using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>What the README and the pages after it have a newcomer type, from an empty folder: a clone, packages, a first agent, servers, a team, a ballot.</summary>
[Trait("needs", "servers"), Trait("needs", "containers"), Trait("long", "compose")]
public sealed partial class The_first_pages(Feed feed) : IAsyncDisposable
{
    private const string Pack = "dotnet pack coordination -o packages\n";
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(20);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-newcomer-");
    private readonly List<Terminal> terminals = [];
    private Terminal? host;
    private ShellKind shell;
    private readonly Dictionary<string, string> ids = new(StringComparer.Ordinal);

    // Others may use the usual ports of this machine.
    private readonly Dictionary<string, string> ports = new[] { 5672, 15672, 5432, 5080, 8080, 8090 }.ToDictionary(
        port => $"{port}",
        _ => $"{FreePort.Next()}",
        StringComparer.Ordinal
    );

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Lead_from_an_empty_folder_to_agents_on_servers_and_a_decision()
    {
        var here = Open("");
        var readme = new PageInHand("README.md");
        var sample = readme.Next("samples/TicketTriage");
        // The test of that page types these commands.
        new PageInHand("docs/operating/compose.md")
            .Next("docker compose up")
            .ShouldStartWith(readme.Next("docker compose up"));
        await TypeAsync(here, readme.Next("git clone").Replace("URL", Checkout.Root, StringComparison.Ordinal));
        readme.ShouldBeDone();
        var packages = new PageInHand("docs/operating/packages.md");
        // The_archive and the tests below type these.
        packages.Skip("tar -xzf", "pack.sh", "dotnet publish", "docker build");
        (await TypeAsync(here, packages.Next("jq -r"))).ShouldContain("pkg:nuget/MassTransit@");
        (await TypeAsync(here, packages.Next("*.nuspec"))).ShouldContain("commit=");
        packages.ShouldBeDone();

        await FirstAgentAsync(here);
        await InstallAsync(here);
        await StoreAsync(Open(""));
        await TeamAsync(Open(""));
        await BallotAsync(Open(""));
        await MonitorAsync(sample);
    }

    [AskedForFact("COORDINATION_COMPOSE")]
    public Task Lead_to_a_first_agent_in_zsh() => FirstAgentInAsync(ShellKind.Zsh);

    [AskedForFact("COORDINATION_COMPOSE")]
    public Task Lead_to_a_first_agent_in_PowerShell() => FirstAgentInAsync(ShellKind.PowerShell);

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Lead_to_the_crash_demo_in_zsh_and_PowerShell()
    {
        var readme = new PageInHand("README.md");
        var sample = readme.Next("samples/TicketTriage");
        readme.Skip("docker compose up");
        var clone = readme.Next("git clone").Split('\n')[0].Replace("URL", Checkout.Root, StringComparison.Ordinal);
        shell = ShellKind.PowerShell;
        await TypeAsync(Open(""), clone);

        foreach (var kind in new[] { ShellKind.PowerShell, ShellKind.Zsh })
        {
            shell = kind;
            (await TypeAsync(Open("coordination"), sample)).ShouldContain("\"duplicateEffects\":0");
        }
    }

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Give_Compose_its_settings_and_the_ticket_in_PowerShell()
    {
        shell = ShellKind.PowerShell;
        var (readme, here) = (new PageInHand("README.md", shell), Open(""));
        readme.Skip("samples/TicketTriage");
        folder.CreateSubdirectory("deploy");
        Write("deploy/ticket.json", "the ticket");

        // The test of Compose's page runs the same commands of Docker.
        var printed = await TypeAsync(here, $"function docker {{ \"$args $input\" }}\n{readme.Next("docker compose up")}");

        printed.ShouldContain("submit - --wait the ticket");
        (await File.ReadAllLinesAsync(Path.Combine(folder.FullName, ".env"), Cancel)).ShouldBe(
            new PageInHand("docs/operating/compose.md").Next("docker compose up").Split('\n')[..2].Select(line => line.Split(' ')[1])
        );
    }

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Lead_to_the_command_and_the_SDKs_without_bash()
    {
        shell = ShellKind.PowerShell;
        var (page, here) = (new PageInHand("docs/operating/packages.md", shell), Open(""));
        var unpack = page.Next("tar -xzf").Replace("coordination;", "coordination:", StringComparison.Ordinal);
        page.Skip("pack.sh");
        await TypeAsync(here, $"git clone '{Checkout.Root}' clone");
        await TypeAsync(here, $"$env:PATH = '{Path.GetDirectoryName(PythonEnvironment.Interpreter)}:' + $env:PATH");

        var build = page.Next("dotnet publish").Replace("CLONE", "./clone", StringComparison.Ordinal);
        await TypeAsync(here, build.Replace("pip wheel", "pip wheel --no-build-isolation", StringComparison.Ordinal));

        folder.GetFiles("coordination_agents-*.whl").ShouldHaveSingleItem();
        folder.GetFiles("coordination-agents-*.tgz").ShouldHaveSingleItem();
        // This system's build stands in for the archive of Windows.
        var download = folder.CreateSubdirectory("download").FullName;
        var archive = Path.Combine(download, "coordination-1.2.3-win-x64.zip");
        await ZipFile.CreateFromDirectoryAsync(
            Path.Combine(folder.FullName, "coordination"),
            archive,
            CompressionLevel.NoCompression,
            includeBaseDirectory: true,
            Cancel
        );
        Write("download/SHA256SUMS", "");
        var other = Open("download");
        (await Should.ThrowAsync<InvalidOperationException>(TypeAsync(other, unpack))).Message.ShouldContain("@failed Wrong checksum");
        Write("download/SHA256SUMS", Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(archive, Cancel))));
        (await TypeAsync(other, unpack)).ShouldContain(Feed.Built[..Feed.Built.LastIndexOf('.')]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var terminal in terminals)
            terminal.Dispose();
        using (var last = new Terminal(folder.FullName, new Dictionary<string, string>(StringComparer.Ordinal)))
        {
            foreach (var port in new[] { "5672", "5432" })
                await last.TypeAsync(
                    $"docker ps -q --filter publish={ports[port]} | xargs -r docker rm -fv",
                    MaxWait,
                    CancellationToken.None
                );
        }
        folder.Delete(recursive: true);
    }

    /// <summary>Takes the tests' own packages, because packing takes minutes and its command is the same in every shell.</summary>
    private async Task FirstAgentInAsync(ShellKind kind)
    {
        shell = kind;
        var here = Open("");
        var readme = new PageInHand("README.md", shell);
        readme.Skip("samples/TicketTriage", "docker compose up");
        Directory.CreateSymbolicLink(Path.Combine(folder.FullName, "packages"), feed.Folder);
        await TypeAsync(here, readme.Next("git clone").Split(Pack)[1]);

        await FirstAgentAsync(here);
    }

    private async Task FirstAgentAsync(Terminal here)
    {
        var page = new PageInHand("docs/start/first-agent.md", shell);
        page.Next("dotnet pack").ShouldBe(Pack);
        await TypeAsync(here, page.Next("dotnet new console"));
        Write("Greetings/nuget.config", page.File("nuget.config"));
        await TypeAsync(here, page.Next("dotnet add package"));
        var program = page.File("Program.cs");
        Write("Greetings/Program.cs", program);
        var printed = ManualBlock.Of("docs/start/first-agent.md").First(block => block.Mark == "text").Text;
        (await TypeAsync(here, "dotnet run")).TrimEnd().ShouldEndWith(printed.TrimEnd());
        (await TypeAsync(here, $"echo y | {page.Next("A-2")}")).ShouldContain("Refunded 2500 cents.");

        var slow = Open("Greetings");
        slow.Leave($"echo y | {page.Next("SLOW_BANK")}");
        await SaysAsync(slow, "Now run: ");
        var kill = slow.Output.Split("Now run: ")[1].Split('\n')[0];
        await TypeAsync(here, shell == ShellKind.PowerShell ? kill.Replace("kill -9", "Stop-Process", StringComparison.Ordinal) : kill);
        await PlayAsync(here, page.Next("already paid"));

        await TypeAsync(here, page.Next("dotnet new xunit"));
        Write("Greetings.Tests/UnitTest1.cs", page.File("UnitTest1.cs"));
        await TypeAsync(here, page.Next("dotnet test"));

        await HostAsync("Greetings", page.Next("docker run") + page.Next("Coordination__Broker") + page.Next("coordination host"));
        var loop = program[
            program.IndexOf("while (", StringComparison.Ordinal)..program.IndexOf("Refund refund", StringComparison.Ordinal)
        ];
        Write("Greetings/Program.cs", program.Replace(loop, "", StringComparison.Ordinal));
        (await TypeAsync(here, page.Next("greetings.env"))).TrimEnd().ShouldEndWith(printed.TrimEnd());
        await TypeAsync(here, "cd ..");
        page.ShouldBeDone();
    }

    private async Task InstallAsync(Terminal here)
    {
        var page = new PageInHand("docs/reference/command-line.md");
        (await TypeAsync(here, page.Next("coordination --version").Replace(Pack, "", StringComparison.Ordinal))).ShouldContain(Feed.Built);
        page.ShouldBeDone();
    }

    private async Task StoreAsync(Terminal here)
    {
        var page = new PageInHand("docs/reference/store.md");
        await TypeAsync(here, page.Next("-o Shop"));
        Write("Shop/Program.cs", page.File("Program.cs"));
        (await TypeAsync(here, "dotnet run")).ShouldEndWith(
            ManualBlock.Of("docs/reference/store.md").First(block => block.Mark == "text").Text
        );
        page.ShouldBeDone();
    }

    private async Task TeamAsync(Terminal here)
    {
        var page = new PageInHand("docs/operating/deploying-agents.md");
        await TypeAsync(here, page.Next("dotnet new web"));
        Write("Welcome/Program.cs", page.File("Program.cs"));
        await TypeAsync(here, Settings);
        here.Leave(Here(page.Next("teams add")));
        await SaysAsync(here, "Application started");
        var other = Open("");
        await TypeAsync(other, Settings);
        await KnownAsync(other, "welcomer");
        (await TypeAsync(other, page.Next("submit"))).ShouldContain("Welcome, Ada.");
    }

    private async Task BallotAsync(Terminal here)
    {
        var page = new PageInHand("docs/start/first-ballot.md");
        Write("consensus.json", page.File("consensus.json"));
        var block = page.Next("coordination host");
        await HostAsync("", block);
        await TypeAsync(
            here,
            string.Concat(block.Split('\n').Where(line => line.StartsWith("export", StringComparison.Ordinal)).Select(line => line + "\n"))
        );
        await TypeAsync(here, page.Next("dotnet new console"));
        Write("Refunds/Program.cs", page.File("Program.cs"));
        foreach (var session in new[] { "$ dotnet run\n", "$ dotnet run -- 2", "ballots show", "ballots answer", "ballots report" })
            await PlayAsync(here, page.Next(session));
        page.ShouldBeDone();
    }

    /// <summary>Starts a host in a terminal of its own, and ends the one before: both would listen at the same address.</summary>
    private async Task HostAsync(string place, string block)
    {
        Close(host);
        host = Open(place);
        host.Leave(Here(block));
        await SaysAsync(host, "Host started on");
    }

    private async Task MonitorAsync(string sample)
    {
        Close(host);
        var page = new PageInHand("docs/operating/monitor.md");
        (await TypeAsync(Open("coordination"), sample)).ShouldContain("\"duplicateEffects\":0");
        await ServesAsync(
            "coordination",
            page.Next("--monitor").Replace("--monitor ", "--monitor --monitor-url http://127.0.0.1:5080 ", StringComparison.Ordinal),
            "5080"
        );
        foreach (var line in page.Next("coordination monitor").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // The page says which of them need somebody's word about who may look.
            var policy = line.Contains("=Development", StringComparison.Ordinal)
                ? ""
                : "export Coordination__Monitor__AllowAnonymous=viewer\n";
            await ServesAsync("", $"{Settings}{policy}{line}", line.Contains("8090", StringComparison.Ordinal) ? "8090" : "8080");
        }
        page.ShouldBeDone();
    }

    /// <summary>The two settings that every page repeats.</summary>
    private static string Settings =>
        string.Concat(
            ManualBlock
                .Of("docs/start/first-agent.md")
                .SelectMany(block => block.Text.Split('\n'))
                .Where(line => line.StartsWith("export Coordination__", StringComparison.Ordinal))
                .Select(line => line + "\n")
        );

    private async Task ServesAsync(string place, string block, string port)
    {
        var terminal = Open(place);
        terminal.Leave(Here(block));
        using var http = new HttpClient();
        var page = new Uri($"http://127.0.0.1:{ports[port]}/coordination/");
        await Eventually.Until(
            async () => (await http.GetStringAsync(page, Cancel)).Contains("<html", StringComparison.Ordinal),
            MaxWait,
            $"the monitor's page. {terminal.Output}",
            Cancel
        );
        terminal.ShouldHaveNoFailure();
        Close(terminal);
    }

    private void Close(Terminal? terminal)
    {
        if (terminal is not null && terminals.Remove(terminal))
            terminal.Dispose();
    }

    /// <summary>Types what stands after each <c>$</c>, and compares what is printed with the lines below: but for ids, times, and what <c>...</c> stands for.</summary>
    private async Task PlayAsync(Terminal here, string session)
    {
        foreach (var part in session.Split("$ ", StringSplitOptions.RemoveEmptyEntries))
        {
            var lines = part.TrimEnd().Split('\n');
            var (command, shown) = (lines[0], lines[1..].Where(line => line != "...").ToList());
            foreach (var (old, now) in ids)
                command = command.Replace(old, now, StringComparison.Ordinal);
            var missing = shown;
            await Eventually.Until(
                async () =>
                {
                    var printed = (await TypeAsync(here, command)).Split('\n').Select(line => line.TrimEnd()).ToList();
                    foreach (var (before, after) in shown.Zip(printed).Where(pair => Known(pair.First) == Known(pair.Second)))
                    foreach (var (old, now) in Id().Matches(before).Zip(Id().Matches(after)))
                        ids[old.Value] = now.Value;
                    missing = [.. shown.Where(line => !printed.Select(Known).Contains(Known(line)))];
                    return missing.Count == 0 || !command.Contains(" show ", StringComparison.Ordinal);
                },
                TimeSpan.FromSeconds(30),
                $"{command} to print\n{string.Join('\n', missing)}\n{here.Output}",
                Cancel
            );
            missing.ShouldBeEmpty(command);
        }
    }

    private static string Known(string line) => Time().Replace(Id().Replace(line, "ID"), "TIME");

    private Task KnownAsync(Terminal here, string agentType) =>
        Eventually.Until(
            async () => (await TypeAsync(here, "coordination agents list")).Contains(agentType, StringComparison.Ordinal),
            TimeSpan.FromMinutes(2),
            $"{agentType} to be known",
            Cancel
        );

    private static async Task SaysAsync(Terminal terminal, string words)
    {
        await Eventually.Until(
            () => terminal.Output.Contains(words, StringComparison.Ordinal),
            MaxWait,
            $"'{words}' after\n{terminal.Output}",
            Cancel
        );
        terminal.ShouldHaveNoFailure();
    }

    private Terminal Open(string place)
    {
        var home = folder.FullName;
        var users = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        // Tools and packages of the newcomer's own; what this machine has already is taken from there.
        var (settings, mine) = (
            Path.Combine(users, ".nuget", "NuGet", "NuGet.Config"),
            Path.Combine(home, ".nuget", "NuGet", "NuGet.Config")
        );
        if (File.Exists(settings) && !File.Exists(mine))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(mine)!);
            File.Copy(settings, mine);
        }
        var terminal = new Terminal(
            Path.Combine(home, place),
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["DOTNET_CLI_HOME"] = home,
                ["Coordination__Urls"] = $"http://127.0.0.1:{ports["8080"]}",
                ["PATH"] = $"{home}/.dotnet/tools:{Environment.GetEnvironmentVariable("PATH")}",
                ["NUGET_PACKAGES"] = $"{home}/.nuget/packages",
                ["NUGET_FALLBACK_PACKAGES"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? $"{users}/.nuget/packages",
            },
            shell
        );
        terminals.Add(terminal);
        return terminal;
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(folder.FullName, name), Here(text));

    private Task<string> TypeAsync(Terminal terminal, string block) => terminal.TypeAsync(Here(block), MaxWait, Cancel);

    /// <summary>Only the ports of this machine's side change: a container's own stay.</summary>
    private string Here(string text) =>
        Port()
            .Replace(
                text.Replace("Host=localhost;", $"Host=localhost;Port={ports["5432"]};", StringComparison.Ordinal),
                port => ports.TryGetValue(port.Groups["port"].Value, out var free) ? $"{port.Groups["host"].Value}{free}" : port.Value
            );

    [GeneratedRegex(@"(?<host>(localhost|127\.0\.0\.1):)(?<port>\d+)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Port();

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Id();

    [GeneratedRegex(@"\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Time();
}
