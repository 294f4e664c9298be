using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Sqlite
{
    /// <inheritdoc />
    [DbContext(typeof(SqliteRunsDbContext))]
    [Migration("20261222011644_NotCompensated")]
    public class NotCompensated : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "not_compensated",
                table: "run",
                type: "TEXT",
                nullable: true);

            migrationBuilder.Sql(UndoneRunsV1.Sqlite);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(UndoneRunsV1.SqliteDown);
            migrationBuilder.DropColumn(
                name: "not_compensated",
                table: "run");
        }
    }
}
