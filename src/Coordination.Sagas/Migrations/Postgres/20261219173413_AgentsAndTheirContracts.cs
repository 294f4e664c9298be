using System;
using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261219173413_AgentsAndTheirContracts")]
    public class AgentsAndTheirContracts : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<bool>(
                name: "claims",
                schema: "coordination",
                table: "agent_type",
                type: "boolean",
                nullable: false,
                defaultValue: false);

            migrationBuilder.CreateTable(
                name: "agent_contract",
                schema: "coordination",
                columns: table => new
                {
                    agent_type = table.Column<string>(type: "text", nullable: false),
                    contract = table.Column<string>(type: "text", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_agent_contract", x => new { x.agent_type, x.contract });
                });

            migrationBuilder.CreateTable(
                name: "agent_order",
                schema: "coordination",
                columns: table => new
                {
                    token = table.Column<Guid>(type: "uuid", nullable: false),
                    agent_type = table.Column<string>(type: "text", nullable: false),
                    time_ms = table.Column<long>(type: "bigint", nullable: false),
                    sent_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: true),
                    created_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_agent_order", x => x.token);
                });

            migrationBuilder.CreateIndex(
                name: "ix_agent_order_held",
                schema: "coordination",
                table: "agent_order",
                columns: new[] { "agent_type", "created_at" },
                filter: "sent_at IS NULL");

            migrationBuilder.CreateIndex(
                name: "ix_agent_order_sent",
                schema: "coordination",
                table: "agent_order",
                column: "agent_type",
                filter: "sent_at IS NOT NULL");

            migrationBuilder.Sql(StepTimesV1.PostgresAgents);
            migrationBuilder.Sql(StepTimesV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(StepTimesV1.PostgresDown);
            migrationBuilder.DropTable(
                name: "agent_order",
                schema: "coordination");

            migrationBuilder.DropTable(
                name: "agent_contract",
                schema: "coordination");

            migrationBuilder.DropColumn(
                name: "claims",
                schema: "coordination",
                table: "agent_type");
        }
    }
}
