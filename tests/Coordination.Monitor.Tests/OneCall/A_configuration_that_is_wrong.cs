using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Monitor.Tests.OneCall;

/// <summary>No test here starts its application, so nothing connects to these addresses.</summary>
public sealed class A_configuration_that_is_wrong
{
    private const string Database = "ConnectionStrings:coordination-database=Host=db.invalid;Username=app;Password=secret";
    private const string Broker = "ConnectionStrings:coordination-broker=amqp://app:secret@broker.invalid/";

    [Theory]
    [InlineData("Only Coordination:Role=Client works without one. Set ConnectionStrings:coordination-broker", Database)]
    [InlineData("needs a database, because the other server is configured. Set ConnectionStrings:coordination-database", Broker)]
    [InlineData("The role Worker needs a broker", "Coordination:Role=worker")]
    [InlineData("The role Host needs a database", "Coordination:Role=Host")]
    [InlineData("The role Client needs a database", "Coordination:Role=Client", Broker)]
    [InlineData("ConnectionStrings:coordination-database is empty", "ConnectionStrings:coordination-database=")]
    [InlineData("Coordination:Role is \"2\": it must be Everything, Host, Worker or Client", "Coordination:Role=2")]
    [InlineData(
        "coordination-database and Coordination:Database have different values",
        Database,
        Broker,
        "Coordination:Database=Host=other.invalid"
    )]
    [InlineData(
        "does not read ConnectionStrings:coordination_database. Rename it to",
        "ConnectionStrings:coordination_database=Password=secret"
    )]
    [InlineData("does not read ConnectionStrings:cordination-broker.", "ConnectionStrings:cordination-broker=secret")]
    [InlineData("does not read ConnectionStrings:coordination-db.", "ConnectionStrings:coordination-db=Password=secret")]
    [InlineData(
        "does not read COORDINATION_BROKER. Rename it to ConnectionStrings:coordination-broker",
        Database,
        "COORDINATION_BROKER=secret"
    )]
    [InlineData("does not read Coordination_Role. Rename it to Coordination:Role", Database, Broker, "Coordination_Role=Worker")]
    [InlineData("Coordination:Databse is not a known setting", "Coordination:Databse=Password=secret")]
    [InlineData("Coordination:Runs:Loop is not a known setting. Valid settings: MaxSteps", "Coordination:Runs:Loop=Warn")]
    [InlineData("Coordination:Runs:Loops is \"off\": it must be one of Warn, Hold", "Coordination:Runs:Loops=off")]
    [InlineData("Coordination:Isolate is \"no\": it must be true or false", "Coordination:Isolate=no")]
    [InlineData("Coordination:Defaults is \"9.9\": it must be 0.5, 0.6 or 0.7", "Coordination:Defaults=9.9")]
    [InlineData("does not read COORDINATION_DEFAULTS. Rename it to Coordination:Defaults", "COORDINATION_DEFAULTS=0.6")]
    [InlineData("Coordination:File is empty", "Coordination:File=")]
    [InlineData("For a SQLite file, set Coordination:File instead", Broker, "Coordination:Database=secret.db")]
    [InlineData(
        "ConnectionStrings:CoordinationBroker cannot be read",
        Database,
        "ConnectionStrings:CoordinationBroker=app:secret@broker.invalid"
    )]
    [InlineData("Coordination:ConsensusFile: absent.json cannot be read", "Coordination:ConsensusFile=absent.json")]
    [InlineData(
        "team login team-shop may not do. Set Coordination:Role=Worker",
        Broker,
        "Coordination:Database=Host=db.invalid;Username=team-shop"
    )]
    [InlineData(
        "team login team-shop may not do",
        Database,
        "Coordination:Broker=amqp://team-shop:secret@broker.invalid/",
        "Coordination:Role=Host"
    )]
    public async Task Stops_the_program_with_the_setting_and_the_remedy(string expected, params string[] settings)
    {
        await using var application = new Application(settings);

        var message = Should.Throw<InvalidOperationException>(() => application.Builder.AddCoordination()).Message;

        message.ShouldContain(expected, Case.Sensitive);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public async Task Does_not_include_equal_values_or_the_settings_of_the_tool()
    {
        await using var application = new Application(
            Database,
            Database.Replace("coordination-database", "CoordinationDatabase", StringComparison.Ordinal),
            Database.Replace("coordination-database", "coordination_database", StringComparison.Ordinal),
            "Coordination:Role=Client",
            "Coordination:Monitor:Enabled=true"
        );

        application.WithGreeter().Runs.ShouldNotBeNull();
    }

    [Fact]
    public async Task Includes_a_second_call()
    {
        await using var application = new Application().WithGreeter();

        Should.Throw<InvalidOperationException>(() => application.Builder.AddCoordination()).Message.ShouldContain("Call it once");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Includes_the_call_on_the_services_in_either_order(bool servicesFirst)
    {
        await using var application = new Application();
        Action[] calls =
        [
            () => application.Builder.Services.AddCoordination(engine => engine.UseInMemory().UseSqlite(application.File)),
            () => application.Builder.AddCoordination(),
        ];
        calls[servicesFirst ? 0 : 1]();

        Should.Throw<InvalidOperationException>(calls[servicesFirst ? 1 : 0]).Message.ShouldContain("also calls services.AddCoordination");
    }
}
