using System;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Workers.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresWorkersDbContext))]
    [Migration("20261221215303_StopsOfCalls")]
    public class StopsOfCalls : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "held_places",
                schema: "coordination",
                table: "step_claim",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<Guid>(
                name: "run_id",
                schema: "coordination",
                table: "fleet_stop",
                type: "uuid",
                nullable: true);

            migrationBuilder.CreateIndex(
                name: "ix_step_claim_held",
                schema: "coordination",
                table: "step_claim",
                column: "run_id",
                filter: "held_places IS NOT NULL");

            migrationBuilder.Sql(StopViewsV2.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(StopViewsV2.PostgresDown);
            migrationBuilder.DropIndex(
                name: "ix_step_claim_held",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "held_places",
                schema: "coordination",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "run_id",
                schema: "coordination",
                table: "fleet_stop");
        }
    }
}
