using Coordination.Persistence.Migrations;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Workers.Migrations.Postgres;

/// <summary>Copies the accuracy of a model call's cost from the detail of its outcome into the ledger.</summary>
[DbContext(typeof(PostgresWorkersDbContext))]
[Migration("20261231020100_SpendAccuracy")]
internal sealed class SpendAccuracy : Migration
{
    private static readonly FunctionEditV1 Edit = FunctionEditV1.Replace(
        "record_spend",
        "UPDATE coordination.spend SET",
        "UPDATE coordination.spend SET accuracy = CASE WHEN NEW.model IS NULL THEN NULL WHEN NEW.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' "
            + "WHEN NEW.detail LIKE '%The cost is approximate.%' THEN 'about' END,"
    );

    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Edit.Up);

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Edit.Down);
}
