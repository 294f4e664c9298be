using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Sagas.Tests.Hosting;

/// <summary>A host starts without EF Core's model. What it uses instead is held to that model here.</summary>
public sealed class The_tables_of_sagas
{
    [Fact]
    public void A_runs_columns_are_those_of_the_model_on_both_databases()
    {
        Same(RunsDbContext.Table, new PostgresRunsDbContext(DesignTimeOptions.Postgres<PostgresRunsDbContext>(RunsDbContext.Module)));
        Same(RunsDbContext.Table, new SqliteRunsDbContext(DesignTimeOptions.Sqlite<SqliteRunsDbContext>(RunsDbContext.Module)));
    }

    [Fact]
    public void A_ballots_columns_are_those_of_the_model_on_both_databases()
    {
        Same(
            ConsensusDbContext.Table,
            new PostgresConsensusDbContext(DesignTimeOptions.Postgres<PostgresConsensusDbContext>(ConsensusDbContext.Module))
        );
        Same(
            ConsensusDbContext.Table,
            new SqliteConsensusDbContext(DesignTimeOptions.Sqlite<SqliteConsensusDbContext>(ConsensusDbContext.Module))
        );
    }

    private static void Same<T>(SagaTable<T> table, DbContext context)
        where T : class
    {
        using (context)
        {
            var modelled = SagaTable<T>.Of(context.Model);
            table.Name.ShouldBe(modelled.Name);
            table.Columns.ShouldBe(modelled.Columns);
        }
    }
}
