using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261222011109_CallLimits")]
    public class CallLimits : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<int>(
                name: "call_depth",
                schema: "coordination",
                table: "agent_type",
                type: "integer",
                nullable: true);

            migrationBuilder.AddColumn<int>(
                name: "called_runs",
                schema: "coordination",
                table: "agent_type",
                type: "integer",
                nullable: true);

            migrationBuilder.Sql(AgentTypesV2.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(AgentTypesV2.PostgresDown);
            migrationBuilder.DropColumn(
                name: "call_depth",
                schema: "coordination",
                table: "agent_type");

            migrationBuilder.DropColumn(
                name: "called_runs",
                schema: "coordination",
                table: "agent_type");
        }
    }
}
