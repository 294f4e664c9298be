using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261221224903_Watchers")]
    public class Watchers : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "watched_by",
                schema: "coordination",
                table: "run",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "watched_by",
                schema: "coordination",
                table: "run_rejection",
                type: "text",
                nullable: true);

            migrationBuilder.Sql(OwnRunsV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW coordination.own_run; DROP VIEW coordination.own_rejection;");
            migrationBuilder.DropColumn(
                name: "watched_by",
                schema: "coordination",
                table: "run");

            migrationBuilder.DropColumn(
                name: "watched_by",
                schema: "coordination",
                table: "run_rejection");
        }
    }
}
