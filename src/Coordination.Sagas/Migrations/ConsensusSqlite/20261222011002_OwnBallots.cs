using Coordination.Sagas.Consensus;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.ConsensusSqlite
{
    /// <inheritdoc />
    [DbContext(typeof(SqliteConsensusDbContext))]
    [Migration("20261222011002_OwnBallots")]
    public class OwnBallots : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "opened_by",
                table: "ballot_rejection",
                type: "TEXT",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "opened_by",
                table: "ballot",
                type: "TEXT",
                nullable: true);

            migrationBuilder.Sql(OwnBallotsV1.Sqlite);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW own_ballot; DROP VIEW own_ballot_rejection;");
            migrationBuilder.DropColumn(
                name: "opened_by",
                table: "ballot_rejection");

            migrationBuilder.DropColumn(
                name: "opened_by",
                table: "ballot");
        }
    }
}
