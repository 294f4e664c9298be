using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Persistence.Migrations.Sqlite
{
    /// <inheritdoc />
    [DbContext(typeof(SqliteMessagingDbContext))]
    [Migration("20261221224902_Teams")]
    public class Teams : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "team",
                columns: table => new
                {
                    name = table.Column<string>(type: "TEXT", nullable: false),
                    tenant = table.Column<string>(type: "TEXT", nullable: false),
                    agents = table.Column<string>(type: "TEXT", nullable: false),
                    voters = table.Column<string>(type: "TEXT", nullable: false),
                    for_people = table.Column<bool>(type: "INTEGER", nullable: false),
                    changed_at = table.Column<long>(type: "INTEGER", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_team", x => x.name);
                });

            migrationBuilder.AddColumn<string>(
                name: "written_by",
                table: "outbox",
                type: "TEXT",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "written_by",
                table: "stored_body",
                type: "TEXT",
                nullable: true);

            migrationBuilder.Sql(OwnLettersV1.Sqlite);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW own_submission_letter;");
            migrationBuilder.DropColumn(
                name: "written_by",
                table: "stored_body");

            migrationBuilder.DropColumn(
                name: "written_by",
                table: "outbox");

            migrationBuilder.DropTable(
                name: "team");
        }
    }
}
