using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Workers.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresWorkersDbContext))]
    [Migration("20261219173429_ClaimNeeds")]
    public class ClaimNeeds : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "needs_contract",
                schema: "coordination",
                table: "step_claim",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "needs_definition",
                schema: "coordination",
                table: "step_claim",
                type: "text",
                nullable: true);

            migrationBuilder.CreateIndex(
                name: "ix_step_claim_cancelled",
                schema: "coordination",
                table: "step_claim",
                column: "owner",
                filter: "state = 'open' AND cancel_requested");

            migrationBuilder.CreateIndex(
                name: "ix_step_claim_needs",
                schema: "coordination",
                table: "step_claim",
                column: "agent_type",
                filter: "state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL)");

            migrationBuilder.CreateIndex(
                name: "ix_step_claim_stopped",
                schema: "coordination",
                table: "step_claim",
                column: "claimed_at",
                filter: "state = 'done' AND cancel_requested AND epoch > 0");
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.DropIndex(
                name: "ix_step_claim_cancelled",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropIndex(
                name: "ix_step_claim_needs",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropIndex(
                name: "ix_step_claim_stopped",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "needs_contract",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "needs_definition",
                schema: "coordination",
                table: "step_claim");
        }
    }
}
