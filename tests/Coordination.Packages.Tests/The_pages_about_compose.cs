using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>
/// What the manual says about Docker Compose, as typed: a first run, a team and an agent of one's own, a backup, and a server that is lost in the middle of a run.
/// </summary>
[Trait("needs", "servers"), Trait("needs", "containers"), Trait("long", "compose")]
public sealed partial class The_pages_about_compose(Feed feed) : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(20);
    private static readonly string[] Images = ["coordination", "coordination-triage", "welcome:1.4.0"];

    // What a lost machine takes along. The world outside, which is the sample's ledger, stays.
    private const string LoseTheServers = """
        docker compose down
        docker volume ls --quiet | grep "^${COMPOSE_PROJECT_NAME}_" | grep -v triage-data | xargs docker volume rm
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-compose-");
    private readonly string project = $"coordination-test-{Environment.ProcessId}";
    private readonly List<string> made = [];
    private Terminal? terminal;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Lead_from_a_first_run_over_a_lost_server_to_its_end()
    {
        await BeginAsync();
        var compose = new PageInHand("docs/operating/compose.md");
        (await TypeAsync(compose.Next("up -d --build"))).ShouldContain("completed");
        (await TypeAsync(compose.Next("broker-admin"))).Trim().Length.ShouldBe(48);
        var api = new PageInHand("docs/guides/http-api.md");
        (await TypeAsync(api.Next("curl"))).ShouldContain("""{"kind":"damaged"}""");
        (await TypeAsync("curl -sS -o /dev/null -w '%{http_code}' \"$API/agents\"")).ShouldBe("401");
        (await TypeAsync(api.Next("SendMessage"))).ShouldContain("damaged");
        api.ShouldBeDone();
        await TypeAsync("rabbitmqctl() { docker compose exec -T rabbitmq rabbitmqctl \"$@\"; }");
        var availability = new PageInHand("docs/operating/availability.md");
        (await TypeAsync(availability.Next("list_policies"))).ShouldContain("coordination-dead-letters");
        availability.ShouldBeDone();

        var hello = await AddAnAgentAsync();
        await LoseTheServerAsync();
        (await TypeAsync(hello)).ShouldContain("Welcome, Ada.");

        await TypeAsync("docker compose down --volumes");
        await ProduceAsync(compose.Next("COORDINATION_SECRETS_DIR"));
        compose.ShouldBeDone();
    }

    public async ValueTask DisposeAsync()
    {
        if (terminal is not null)
        {
            // The folder may be any of them, and an earlier step may have failed.
            foreach (var one in new[] { project, Production })
                await TypeAsync($"cd '{Clone}' && COMPOSE_PROJECT_NAME={one} docker compose --profile cli down --volumes --remove-orphans");
            foreach (var image in made)
                await TypeAsync($"docker image rm --force {image}");
            terminal.Dispose();
        }
        folder.Delete(recursive: true);
    }

    private string Clone => Path.Combine(folder.FullName, "coordination");

    private string Production => $"{project}-production";

    private async Task BeginAsync()
    {
        terminal = new Terminal(
            folder.FullName,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["COMPOSE_PROJECT_NAME"] = project,
                ["COORDINATION_HTTP_PORT"] = FreePort.Next().ToString(CultureInfo.InvariantCulture),
                ["COORDINATION_MANAGEMENT_PORT"] = FreePort.Next().ToString(CultureInfo.InvariantCulture),
            }
        );
        await TypeAsync($"git clone --quiet '{Checkout.Root}' coordination && cd coordination");
        foreach (var image in Images)
        {
            if ((await TypeAsync($"docker image ls --quiet {image}")).Length == 0)
                made.Add(image);
        }
    }

    /// <summary>A fifth team, with an agent of its own.</summary>
    /// <returns>What tries it.</returns>
    private async Task<string> AddAnAgentAsync()
    {
        var page = new PageInHand("docs/operating/deploying-agents.md");
        // The first blocks are for those who have no Compose: The_first_pages type them.
        page.Skip("dotnet new web", "teams add", "submit");
        Write("nuget.config", Outside.Sources(feed));
        Write("Welcome/Program.cs", page.File("Program.cs"));
        Write("Welcome/Dockerfile", page.File("Dockerfile"));
        using (var outside = new Outside(feed))
            Write("Welcome/Welcome.csproj", outside.Project(isWeb: true, "dotnet add package Coordination"));
        await TypeAsync($"cd ../Welcome\n{page.Next("docker build")}cd ../coordination");

        await TypeAsync(page.Next("teams add"));
        Write("coordination/docker-compose.override.yml", page.File("docker-compose.override.yml"));
        var hello = page.Next("submit");
        (await TypeAsync(hello)).ShouldContain("Welcome, Ada.");
        page.ShouldBeDone();
        return hello;
    }

    /// <summary>A customer's money is set aside, and not paid back yet, when the backup is made. It is paid back; then the server is lost.</summary>
    private async Task LoseTheServerAsync()
    {
        var page = new PageInHand("docs/operating/backup.md");
        await TypeAsync("docker compose run --rm cli stop agent refund");
        var run = RunId().Match(await TypeAsync("docker compose run --rm -T cli submit - < deploy/ticket.json")).Value;
        await UntilAsync($"status FROM coordination.coord_v1_steps WHERE step_id = 'hold' AND run_id = '{run}'", "done");
        await TypeAsync(page.Next("pg_dump"));
        await TypeAsync("docker compose run --rm cli resume all");
        await CompletedAsync();
        var paid = await LedgerAsync();

        var onlyServers = page.Next("docker compose down");
        await TypeAsync(page.Next("restore save"));
        await TypeAsync(LoseTheServers);
        await TypeAsync(onlyServers);
        await TypeAsync(page.Next("pg_restore"));
        var (start, resume) = (page.Next("restore begin"), page.Next("restore finish"));
        await TypeAsync(page.Next("purge_queue"));
        await TypeAsync(
            start.Replace(
                "docker compose up",
                "docker compose run --rm -T teams rotate welcome > welcome.env\ndocker compose up",
                StringComparison.Ordinal
            )
        );
        (await AskAsync($"status FROM coordination.coord_v1_runs WHERE run_id = '{run}'")).ShouldBe("running");
        (await TypeAsync(resume)).ShouldContain("agent:refund", Case.Sensitive, "the stop in the backup stays active");
        await TypeAsync("docker compose run --rm cli resume all");

        await CompletedAsync();
        (await LedgerAsync()).ShouldBe(paid, "the bank was asked with the key that it knows");
        await TypeAsync($"docker compose run --rm cli journal verify {run}");
        page.ShouldBeDone();

        Task CompletedAsync() => UntilAsync($"status FROM coordination.coord_v1_runs WHERE run_id = '{run}'", "completed");
        Task<string> LedgerAsync() => TypeAsync("docker compose exec -T agent-refund cat /data/refunds.jsonl");
    }

    /// <summary>With passwords of one's own, on empty volumes.</summary>
    private async Task ProduceAsync(string block)
    {
        var secrets = Directory.CreateDirectory(Path.Combine(folder.FullName, "secrets")).FullName;
        await TypeAsync(
            $"""
            for file in postgres-admin database-owner database-app broker-admin broker-host broker-agent
            do openssl rand -hex 24 > '{secrets}'/$file; done
            export COMPOSE_PROJECT_NAME={Production}
            """
        );
        await TypeAsync(block.Replace("/etc/coordination/secrets", secrets, StringComparison.Ordinal));
        (await TypeAsync("docker compose ps --format '{{.Service}} {{.State}}'")).ShouldContain("host running");
    }

    private void Write(string name, string text)
    {
        var path = Path.Combine(folder.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private Task<string> TypeAsync(string block) => terminal!.TypeAsync(block, MaxWait, Cancel);

    private async Task<string> AskAsync(string select) =>
        (
            await TypeAsync($"docker compose exec -T postgres psql --username=postgres --dbname=coordination -At -c \"SELECT {select}\"")
        ).Trim();

    private Task UntilAsync(string select, string answer) =>
        Eventually.Until(async () => await AskAsync(select) == answer, TimeSpan.FromMinutes(3), $"{select} to be {answer}", Cancel);

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex RunId();
}
