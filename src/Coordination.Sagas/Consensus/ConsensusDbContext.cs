using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Sagas.Consensus;

/// <summary>The tables of ballots and of what voters are worth.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ConsensusDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public const string Module = "consensus";

    public DbSet<BallotSaga> Ballots => Set<BallotSaga>();

    private static readonly string[] NeverChanged =
    [
        nameof(BallotSaga.Tenant),
        nameof(BallotSaga.Policy),
        nameof(BallotSaga.Tier),
        nameof(BallotSaga.Requester),
        nameof(BallotSaga.Question),
        nameof(BallotSaga.OpenedBy),
        nameof(BallotSaga.Options),
        nameof(BallotSaga.Voters),
        nameof(BallotSaga.OpenedAt),
        nameof(BallotSaga.Opening),
        nameof(BallotSaga.RunId),
        nameof(BallotSaga.TransactionId),
        nameof(BallotSaga.Hops),
        nameof(BallotSaga.TraceParent),
    ];

    /// <summary>What the model says of the saga's row.</summary>
    internal static SagaTable<BallotSaga> Table => SagaTable<BallotSaga>.Plain("ballot", "ballot_id", NeverChanged);

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<BallotSaga>(ballot =>
        {
            ballot.ToTable("ballot");
            ballot.HasKey(x => x.CorrelationId);
            ballot.Property(x => x.CorrelationId).HasColumnName("ballot_id").ValueGeneratedNever();
            ballot.Ignore(x => x.IsNothing);
            WrittenOnce(ballot, NeverChanged);
        });
        model.Entity<BallotRecordRow>(line =>
        {
            line.ToTable("ballot_record");
            line.HasKey(x => new { x.BallotId, x.Seq });
        });
        model.Entity<BallotDecisionRow>(decision =>
        {
            decision.ToTable("ballot_decision");
            decision.HasKey(x => x.BallotId);
            decision.Property(x => x.BallotId).ValueGeneratedNever();
        });
        model.Entity<BallotRejectionRow>(rejection =>
        {
            rejection.ToTable("ballot_rejection");
            rejection.HasKey(x => x.MessageId);
            rejection.Property(x => x.MessageId).ValueGeneratedNever();
        });
        model.Entity<VoterCompetenceRow>(competence =>
        {
            competence.ToTable("voter_competence");
            competence.HasKey(x => new
            {
                x.Tenant,
                x.Voter,
                x.Domain,
            });
        });
    }
}

/// <summary>The tables of ballots on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresConsensusDbContext(DbContextOptions<PostgresConsensusDbContext> options) : ConsensusDbContext(options);

/// <summary>The tables of ballots on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteConsensusDbContext(DbContextOptions<SqliteConsensusDbContext> options) : ConsensusDbContext(options);
