using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

public sealed class When_settings_are_read : IDisposable
{
    private const string Secret = "s3cret-word";
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-settings-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("host", "Coordination:Broker is missing", "Coordination:Database is missing")]
    [InlineData("migrate", "Coordination:Database is missing", "--database")]
    [InlineData("runs list", "Coordination:Database is missing", "Coordination__Database")]
    [InlineData("host --broker http://x --database Host=x", "amqp://user:password@host:5672/vhost", "Coordination:Broker")]
    [InlineData("host --broker amqp://x --database Nothing=x", "Coordination:Database cannot be read", "Host=...")]
    [InlineData("migrate --database postgres://ann:p@127.0.0.1:1#ss@db/x", "Coordination:Database cannot be read", "%23")]
    [InlineData("migrate --database postgres://db/x?sslcrl=a.crl", "Coordination:Database cannot be read", "\"sslcrl\" is not supported")]
    [InlineData("teams remove x --management http://ann:p@127.0.0.1:1#ss@mq", "--management needs a URL", "%23")]
    [InlineData("host --broker amqp://x --database Database=x", "Coordination:Database names no Host", "Host=...")]
    [InlineData("host --broker amqp://x --database Host=x --urls 8080", "Coordination:Urls (--urls) holds \"8080\"", "http://")]
    [InlineData(
        "host --broker amqp://x --database Host=x",
        "Coordination:Outbox:Lease is \"soon\": it must be a duration",
        "Coordination:Runs:MaxSteps is \"many\": it must be a whole number",
        "Coordination__Outbox__Lease=soon;Coordination__Runs__MaxSteps=many"
    )]
    [InlineData(
        "host --broker amqp://x --database Host=x",
        "the SecretFile of \"ann\" (/nowhere/secret) is missing or cannot be read",
        "Coordination:Monitor:Notices:Line:0:Adress is not a known setting",
        "Coordination__Monitor__Notices__Line__0__Name=ann;Coordination__Monitor__Notices__Line__0__SecretFile=/nowhere/secret;"
            + "Coordination__Monitor__Notices__Line__0__Adress=x"
    )]
    [InlineData(
        "host --monitor --broker amqp://x --database Host=x",
        "Coordination:Monitor:TraceUrl must be",
        "https",
        "Coordination__Monitor__TraceUrl=javascript:open({traceId})"
    )]
    [InlineData(
        "host --monitor --broker amqp://x --database Host=x",
        "Coordination:Monitor:TraceUrl must be",
        "{traceId}",
        "Coordination__Monitor__TraceUrl=https://jaeger.example.org/"
    )]
    public async Task What_is_missing_or_malformed_is_named(string line, string first, string second, string environment = "")
    {
        var set = environment.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('='));
        var typed = await Typed.RunAsync(
            set.ToDictionary(pair => pair[0], string? (pair) => pair[1], StringComparer.Ordinal),
            line.Split(' ')
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(first);
        typed.Error.ShouldContain(second);
    }

    [Fact]
    public async Task What_is_out_of_range_is_named_before_any_server_is_asked()
    {
        var typed = await Typed.RunAsync(
            new(StringComparer.OrdinalIgnoreCase) { ["Coordination__Runs__MaxSteps"] = "0", ["Coordination__Outbox__SweepBatch"] = "0" },
            ["host", "--broker", "amqp://127.0.0.1:1", "--database", "Host=127.0.0.1;Port=1;Database=x;Username=x"],
            cancellationToken: TestContext.Current.CancellationToken
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.All.ShouldContain("MaxSteps");
        typed.All.ShouldContain("SweepBatch");
    }

    [Theory]
    [InlineData(null, null, "aspire")]
    [InlineData("", "", "aspire")]
    [InlineData("amqp://ours", "Host=ours", "ours")]
    public void Connection_strings_name_the_servers_that_no_setting_names(string? broker, string? database, string server)
    {
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null)
        {
            Folder = null,
            Environment = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["Coordination__Broker"] = broker,
                ["Coordination__Database"] = database,
                ["ConnectionStrings__CoordinationBroker"] = "amqp://guest:word@aspire:5672",
                ["ConnectionStrings__coordinationdatabase"] = "Host=aspire;Port=5432;Username=postgres;Password=word;Database=runs",
            },
        };

        var settings = SettingsReader.Read(SettingsReader.Configuration(terminal, []), Needs.Broker | Needs.Database);

        settings.Broker!.Nodes.ShouldHaveSingleItem().ShouldStartWith(server);
        settings.Database!.Host.ShouldBe(server);
    }

    [Fact]
    public void The_environment_of_an_application_names_the_servers_too()
    {
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null)
        {
            Folder = null,
            Environment = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["ConnectionStrings__coordination-broker"] = "amqp://guest:word@aspire:5672",
                ["ConnectionStrings__coordination-database"] = "Host=aspire",
                ["Coordination__Role"] = "Worker",
            },
        };

        var settings = SettingsReader.Read(SettingsReader.Configuration(terminal, []), Needs.Broker | Needs.Database);

        (settings.Broker!.Host, settings.Database!.Host).ShouldBe(("aspire", "aspire"));
    }

    [Fact]
    public async Task Every_problem_is_named_at_once()
    {
        var typed = await Typed.RunAsync(
            new(StringComparer.OrdinalIgnoreCase)
            {
                ["Coordination__Brokr"] = "amqp://x",
                ["Coordination__LogFormat"] = "xml",
                ["Coordination__DatabasePasswordFile"] = Path.Combine(folder, "nowhere"),
                ["Coordination__Database"] = "Host=x",
            },
            ["host", "--json"]
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        var problems = typed.Json.GetProperty("error").GetProperty("details").EnumerateArray().Select(each => each.GetString()!).ToList();
        problems.Count.ShouldBe(4);
        problems.ShouldContain(problem => problem.StartsWith("Coordination:Brokr is not a known setting", StringComparison.Ordinal));
        problems.ShouldContain(problem => problem.StartsWith("Coordination:LogFormat", StringComparison.Ordinal));
        problems.ShouldContain(problem => problem.StartsWith("Coordination:DatabasePasswordFile names", StringComparison.Ordinal));
        problems.ShouldContain(problem => problem.StartsWith("Coordination:Broker is missing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("host --broker amqp://me:s3cret-word@ho:st:99999999/ --database Host=x")]
    [InlineData("host --broker s3cret-word --database s3cret-word")]
    [InlineData("host --broker amqp://x --database Host=x;Port=s3cret-word")]
    [InlineData("runs list --connect-timeout 0 --verbose --database Host=127.0.0.1;Port=1;Username=me;Password=s3cret-word")]
    public async Task A_password_is_never_shown(string line)
    {
        var typed = await Typed.RunAsync(line.Split(' '));

        typed.ExitCode.ShouldNotBe(0);
        typed.All.ShouldNotContain(Secret);
    }

    [Fact]
    public async Task A_connection_string_in_libpq_s_keyword_format_is_refused_without_its_password()
    {
        var typed = await Typed.RunAsync(
            "runs",
            "list",
            "--connect-timeout",
            "0",
            "--database",
            $"host=127.0.0.1 user=me password={Secret}"
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.All.ShouldContain("semicolons");
        typed.All.ShouldNotContain(Secret);
    }

    [Fact]
    public void Passwords_come_from_files()
    {
        var settings = Read(
            new()
            {
                ["Coordination__Broker"] = "amqp://me@rabbit/vhost",
                ["Coordination__BrokerPasswordFile"] = SecretFile("wi/th:od@d\n"),
                ["Coordination__Database"] = "Host=pg;Username=me;Database=db",
                ["Coordination__DatabasePasswordFile"] = SecretFile("a;b=c\n"),
            }
        );

        settings.Broker!.Password.ShouldBe("wi/th:od@d");
        Persistence.BrokerAddress.Parse(settings.BrokerUri).Password.ShouldBe("wi/th:od@d");
        Persistence.BrokerAddress.Parse(settings.BrokerUri).VirtualHost.ShouldBe("vhost");
        settings.Database!.Password.ShouldBe("a;b=c");
        settings.DatabaseName.ShouldBe("me@pg:5432/db");
    }

    [Fact]
    public void Two_passwords_for_one_server_are_refused()
    {
        var failure = Should.Throw<CommandFailure>(() =>
            Read(
                new()
                {
                    ["Coordination__Broker"] = "amqp://me:one@rabbit/",
                    ["Coordination__BrokerPasswordFile"] = SecretFile("two"),
                    ["Coordination__Database"] = "Host=pg;Username=me;Password=one",
                    ["Coordination__DatabasePasswordFile"] = SecretFile("two"),
                }
            )
        );

        failure.Message.ShouldContain("Coordination:Broker and Coordination:BrokerPasswordFile both give a password");
        failure.Message.ShouldContain("Coordination:Database and Coordination:DatabasePasswordFile both give a password");
    }

    [Fact]
    public void The_command_line_wins_over_the_environment_and_that_over_the_file()
    {
        File.WriteAllText(
            Path.Combine(folder, "appsettings.json"),
            """{ "Coordination": { "Urls": "http://file:1", "Database": "Host=file", "Broker": "amqp://file" } }"""
        );
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null)
        {
            Folder = folder,
            Environment = new Dictionary<string, string?>
            {
                ["Coordination__Database"] = "Host=environment",
                ["COORDINATION__BROKER"] = "amqp://environment",
            },
        };

        var settings = SettingsReader.Read(
            SettingsReader.Configuration(terminal, [(SettingNames.Broker, "amqp://line"), (SettingNames.Urls, null)]),
            Needs.Broker | Needs.Database
        );

        settings.Broker!.Host.ShouldBe("line");
        settings.Database!.Host.ShouldBe("environment");
        settings.Urls.ShouldBe("http://file:1");
    }

    [Theory]
    [InlineData("Host=a,b", "primary")]
    [InlineData("postgres://a,b/app", "primary")]
    [InlineData("Host=a,b;Target Session Attributes=any", "any")]
    [InlineData("Host=a", null)]
    public void Of_several_database_hosts_the_primary_is_the_default(string database, string? target)
    {
        var configuration = SettingsReader.Configuration(
            new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null),
            [(SettingNames.Database, database)]
        );

        SettingsReader.Read(configuration, Needs.Database).Database!.TargetSessionAttributes.ShouldBe(target);
    }

    [Fact]
    public async Task A_broken_settings_file_is_named()
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "appsettings.json"), "{ broken", TestContext.Current.CancellationToken);

        var typed = await Typed.RunAsync([], ["migrate"], folder: folder, cancellationToken: TestContext.Current.CancellationToken);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(Path.Combine(folder, "appsettings.json"));
    }

    [Fact]
    public void Nothing_but_this_machine_reaches_the_health_endpoints_unless_asked()
    {
        var settings = Read(new() { ["Coordination__Database"] = "Host=x", ["Coordination__Broker"] = "amqp://x" });

        new Uri(settings.Urls).Host.ShouldBe("127.0.0.1");
    }

    [Theory]
    [InlineData("Host=x", Npgsql.GssEncryptionMode.Disable)]
    [InlineData("Host=x;GSS Encryption Mode=Prefer", Npgsql.GssEncryptionMode.Prefer)]
    public void The_host_s_own_connections_use_GSS_encryption_only_if_it_is_set(string database, Npgsql.GssEncryptionMode expected) =>
        Read(new() { ["Coordination__Database"] = database, ["Coordination__Broker"] = "amqp://x" })
            .Database!.GssEncryptionMode.ShouldBe(expected);

    [Fact]
    public void Who_may_send_what_reaches_the_guard()
    {
        var settings = Read(
            new()
            {
                ["Coordination__Database"] = "Host=x",
                ["Coordination__Broker"] = "amqp://x",
                ["Coordination__Guard__RequireUserId"] = "true",
                ["Coordination__Guard__UsersByContract__step.completed.v1__0"] = "coordination-agent",
            }
        );
        var services = new ServiceCollection();
        services.AddHosted(settings);

        using var provider = services.BuildServiceProvider();

        var guard = provider.GetRequiredService<GuardOptions>();
        guard.RequireUserId.ShouldBeTrue();
        guard.UsersByContract["step.completed.v1"].ShouldBe(["coordination-agent"]);
    }

    private string SecretFile(string content)
    {
        var path = Path.Combine(folder, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, content);
        return path;
    }

    private static HostSettings Read(Dictionary<string, string?> environment)
    {
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null) { Environment = environment };
        return SettingsReader.Read(SettingsReader.Configuration(terminal, []), Needs.Broker | Needs.Database);
    }
}
