using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Workers.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresWorkersDbContext))]
    [Migration("20261221183430_Waking")]
    public class Waking : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<int>(
                name: "wakes",
                schema: "coordination",
                table: "step_claim",
                type: "integer",
                nullable: false,
                defaultValue: 0);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.DropColumn(
                name: "wakes",
                schema: "coordination",
                table: "step_claim");
        }
    }
}
