using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Guest;

[Trait("needs", "servers")]
public sealed class An_application_s_data_source
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task On_another_database_stays_its_own_and_the_store_keeps_its_database(bool isFirst)
    {
        var (store, ledger) = (await NewStoreAsync(), await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct));
        await using var service = new Service();
        if (!isFirst)
            service.Services.AddCoordinationClient(store);
        service.Services.AddSingleton(_ => NpgsqlDataSource.Create(ledger));
        if (isFirst)
            service.Services.AddCoordinationClient(store);

        (await service.Runs.GetAgentTypesAsync(Ct)).ShouldBeEmpty();

        DatabaseOf(service.Get<NpgsqlDataSource>().ConnectionString).ShouldBe(DatabaseOf(ledger));
        service.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task That_has_the_store_s_schema_stays_adopted_with_a_warning()
    {
        var (adopted, configured) = (await NewStoreAsync(), await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct));
        await using var service = new Service();
        service.Services.AddCoordinationClient(configured, isolate: false).AddSingleton(_ => NpgsqlDataSource.Create(adopted));

        (await service.Runs.GetAgentTypesAsync(Ct)).ShouldBeEmpty();

        service.Lines.ShouldHaveSingleItem().ShouldContain(DatabaseOf(adopted));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task That_is_added_later_and_only_if_none_exists_needs_isolation(bool isolate)
    {
        var (store, ledger) = (await NewStoreAsync(), await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct));
        await using var service = new Service();
        service.Services.AddCoordinationClient(store, isolate).TryAddSingleton(_ => NpgsqlDataSource.Create(ledger));

        (await service.Runs.GetAgentTypesAsync(Ct)).ShouldBeEmpty();

        DatabaseOf(service.Get<NpgsqlDataSource>().ConnectionString).ShouldBe(DatabaseOf(isolate ? ledger : store));
    }

    private static string DatabaseOf(string connection) => new NpgsqlConnectionStringBuilder(connection).Database!;

    private static async Task<string> NewStoreAsync()
    {
        var database = await (await TestServers.Postgres(Ct)).NewInstallationAsync(Ct);
        var broker = await (await TestServers.Rabbit(Ct)).NewVirtualHostAsync(Ct);
        await using var migrating = new Service();
        migrating
            .Services.AddCoordination(backbone => backbone.UseRabbitMq(broker.ToString()).UsePostgres(database).AddRuns())
            .AddWorkersSchema();
        await migrating.Get<SchemaMigrator>().MigrateAsync(cancellationToken: Ct);
        return database;
    }
}
