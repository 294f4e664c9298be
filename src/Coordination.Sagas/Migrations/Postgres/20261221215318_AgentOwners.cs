using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261221215318_AgentOwners")]
    public class AgentOwners : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "contact",
                schema: "coordination",
                table: "agent_type",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "owner",
                schema: "coordination",
                table: "agent_type",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "purpose",
                schema: "coordination",
                table: "agent_type",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "tools",
                schema: "coordination",
                table: "agent_type",
                type: "text",
                nullable: true);

            migrationBuilder.Sql(AgentTypesV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW coordination.coord_v1_agent_types;");
            migrationBuilder.DropColumn(
                name: "contact",
                schema: "coordination",
                table: "agent_type");

            migrationBuilder.DropColumn(
                name: "owner",
                schema: "coordination",
                table: "agent_type");

            migrationBuilder.DropColumn(
                name: "purpose",
                schema: "coordination",
                table: "agent_type");

            migrationBuilder.DropColumn(
                name: "tools",
                schema: "coordination",
                table: "agent_type");
        }
    }
}
