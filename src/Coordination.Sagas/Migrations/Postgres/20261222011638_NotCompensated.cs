using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261222011638_NotCompensated")]
    public class NotCompensated : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "not_compensated",
                schema: "coordination",
                table: "run",
                type: "text",
                nullable: true);

            migrationBuilder.Sql(UndoneRunsV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(UndoneRunsV1.PostgresDown);
            migrationBuilder.DropColumn(
                name: "not_compensated",
                schema: "coordination",
                table: "run");
        }
    }
}
