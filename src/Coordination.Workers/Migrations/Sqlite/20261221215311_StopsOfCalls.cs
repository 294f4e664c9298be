using System;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Workers.Migrations.Sqlite
{
    /// <inheritdoc />
    [DbContext(typeof(SqliteWorkersDbContext))]
    [Migration("20261221215311_StopsOfCalls")]
    public class StopsOfCalls : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "held_places",
                table: "step_claim",
                type: "TEXT",
                nullable: true);

            migrationBuilder.AddColumn<Guid>(
                name: "run_id",
                table: "fleet_stop",
                type: "TEXT",
                nullable: true);

            migrationBuilder.CreateIndex(
                name: "ix_step_claim_held",
                table: "step_claim",
                column: "run_id",
                filter: "held_places IS NOT NULL");

            migrationBuilder.Sql(StopViewsV2.Sqlite);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(StopViewsV2.SqliteDown);
            migrationBuilder.DropIndex(
                name: "ix_step_claim_held",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "held_places",
                table: "step_claim");

            migrationBuilder.DropColumn(
                name: "run_id",
                table: "fleet_stop");
        }
    }
}
