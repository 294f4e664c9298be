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
        Same(RunsDbContext.Table, new PostgresRunsDesign().CreateDbContext([]));
        Same(RunsDbContext.Table, new SqliteRunsDesign().CreateDbContext([]));
    }

    [Fact]
    public void A_ballots_columns_are_those_of_the_model_on_both_databases()
    {
        Same(ConsensusDbContext.Table, new PostgresConsensusDesign().CreateDbContext([]));
        Same(ConsensusDbContext.Table, new SqliteConsensusDesign().CreateDbContext([]));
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
