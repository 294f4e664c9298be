using Coordination.Sagas.Consensus;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.ConsensusPostgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresConsensusDbContext))]
    [Migration("20261222011001_OwnBallots")]
    public class OwnBallots : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "opened_by",
                schema: "coordination",
                table: "ballot_rejection",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "opened_by",
                schema: "coordination",
                table: "ballot",
                type: "text",
                nullable: true);

            migrationBuilder.Sql(OwnBallotsV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW coordination.own_ballot; DROP VIEW coordination.own_ballot_rejection;");
            migrationBuilder.DropColumn(
                name: "opened_by",
                schema: "coordination",
                table: "ballot_rejection");

            migrationBuilder.DropColumn(
                name: "opened_by",
                schema: "coordination",
                table: "ballot");
        }
    }
}
