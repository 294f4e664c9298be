using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>Follows docs/operating/packages.md from <c>pack.sh</c> to an image with the TypeScript guide's agent.</summary>
[Trait("needs", "containers"), Trait("long", "compose")]
public sealed class The_archive : IAsyncDisposable
{
    private const string Model = """
        require('node:http').createServer((request, response) => {
          require('node:fs').appendFileSync('asked.txt', request.url + '\n')
          const choices = [{ index: 0, message: { role: 'assistant', content: 'We are sorry.' }, finish_reason: 'stop' }]
          const usage = { prompt_tokens: 9, completion_tokens: 4, total_tokens: 13 }
          response.setHeader('Content-Type', 'application/json')
          response.end(JSON.stringify({ id: 'answer', object: 'chat.completion', created: 1, model: 'local', choices, usage }))
        }).listen(8089, '127.0.0.1')
        """;

    // The image has no curl, and `dev` listens only inside the container.
    private const string Request = """
        const [path, body] = process.argv.slice(1)
        fetch('http://127.0.0.1:5080/' + path, body && { method: 'POST', body, headers: { 'Content-Type': 'application/json' } })
          .then(response => response.text()).then(console.log)
        """;

    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-archive-");
    private readonly string name = $"coordination-archive-test-{Environment.ProcessId}";
    private readonly Terminal terminal;

    public The_archive() =>
        terminal = new(
            folder.FullName,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["PATH"] = $"{NodeFolder}:{Environment.GetEnvironmentVariable("PATH")}",
                ["MODEL"] = Model,
                ["REQUEST"] = Request,
            }
        );

    private static string NodeFolder => Path.GetDirectoryName(NodeEnvironment.Current)!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Runs_the_guide_s_agent_without_dotnet_and_pays_once_although_it_is_killed()
    {
        await BuildImageAsync();
        // The agent runs on the same Node.js as in the other tests.
        await TypeAsync(
            $"docker create --name {name} --network none --volume '{NodeFolder}/..:/node:ro' --env MODEL "
                + $"--env COORDINATION_MODEL_LOCAL_URL=http://127.0.0.1:8089/v1 {name} "
                + "sh -c 'node -e \"$MODEL\" & exec coordination dev -- /node/bin/node agent.ts'"
        );
        await StartAsync(times: 1);
        (await InsideAsync("find / -xdev -name dotnet 2>/dev/null || true")).ShouldBeEmpty();
        (await RequestAsync("")).ShouldContain("<script");

        var ticket = """{"input": {"text": "My blender arrived broken.", "cents": 4900}}""";
        var waiting = JsonElement.Parse(await RequestAsync("api/v1/agents/support/runs?wait=25", ticket));
        waiting.GetProperty("needsPerson").GetBoolean().ShouldBeTrue($"{waiting}");
        (await InsideAsync("ls")).ShouldNotContain("refunds.txt");

        await TypeAsync($"docker kill {name} && docker wait {name}");
        await StartAsync(times: 2);
        var run = waiting.GetProperty("id").GetString();
        await InsideAsync($"coordination runs answer {run} call refund true");

        await Eventually.Until(
            async () => JsonElement.Parse(await RequestAsync($"api/v1/runs/{run}?wait=25")).GetProperty("status").ValueEquals("completed"),
            MaxWait,
            "the run to complete",
            Cancel
        );
        (await InsideAsync("cat refunds.txt")).Split('\n').ShouldHaveSingleItem().ShouldEndWith(" 4900");
        (await InsideAsync("cat asked.txt")).ShouldBe("/v1/chat/completions");
    }

    public async ValueTask DisposeAsync()
    {
        terminal.Dispose();
        using (var cleaner = new Terminal(folder.FullName, new Dictionary<string, string>()))
        {
            await cleaner.TypeAsync($"docker rm --force {name} || true\ndocker image rm {name} || true\n", MaxWait, CancellationToken.None);
        }
        folder.Delete(recursive: true);
    }

    private async Task BuildImageAsync()
    {
        var page = new PageInHand("docs/operating/packages.md");
        var unpack = page.Next("tar -xzf");
        await TypeAsync(page.Next("pack.sh"), BuildTimeout);
        await TypeAsync("CLONE/.github/scripts/smoke-test.sh . linux-x64", BuildTimeout);
        await TypeAsync(unpack);
        // The_first_pages types this.
        page.Skip("dotnet publish");
        await TypeAsync("npm init -y && npm pkg set type=module && npm install ./coordination-agents-*.tgz openai zod", BuildTimeout);
        var agent = new PageInHand("docs/guides/typescript.md").File("agent.ts");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "agent.ts"), agent, Cancel);
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "Dockerfile"), Localize(page.File("Dockerfile")), Cancel);
        await TypeAsync(page.Next("docker build"), BuildTimeout);
    }

    /// <summary>Starts the container, and waits until <c>dev</c> has printed its example request that many times.</summary>
    private async Task StartAsync(int times)
    {
        await TypeAsync($"docker start {name}");
        await Eventually.Until(
            async () => (await TypeAsync($"docker logs {name}")).AsSpan().Count("curl ") >= times,
            MaxWait,
            "dev to start",
            Cancel
        );
    }

    private Task<string> RequestAsync(string path, string body = "") =>
        TypeAsync($"docker exec {name} node -e \"$REQUEST\" '{path}' {(body.Length > 0 ? $"'{body}'" : "")}");

    private Task<string> InsideAsync(string command) => TypeAsync($"docker exec {name} sh -c '{command}'");

    private async Task<string> TypeAsync(string block, TimeSpan? maxWait = null) =>
        (await terminal.TypeAsync(Localize(block) + "\n", maxWait ?? MaxWait, Cancel)).Trim();

    /// <summary>Replaces the page's clone, architecture and image names with this test's.</summary>
    private string Localize(string text) =>
        text.Replace("CLONE", $"'{Checkout.Root}'", StringComparison.Ordinal)
            .Replace(
                "linux-x64",
                RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "linux-arm64" : "linux-x64",
                StringComparison.Ordinal
            )
            .Replace("support-agent", name, StringComparison.Ordinal);
}
