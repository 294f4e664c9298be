using System.Runtime.CompilerServices;

// Programs compiled against the first release expect these types in this assembly.
#pragma warning disable RS0041 // Members the compiler makes for records have no annotations.
[assembly: TypeForwardedTo(typeof(Coordination.Workers.BallotClient))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.BallotInfo))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.BallotLine))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.BallotRequest))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.DecisionToken))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectClass))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectClient))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectInfo))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectStatus))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.JournalLine))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.ModelPrice))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.Plan))]
#pragma warning disable RS0026 // As at the declarations of these overloads: no call is ambiguous.
[assembly: TypeForwardedTo(typeof(Coordination.Workers.PlanBuilder))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.RunClient))]
#pragma warning restore RS0026
[assembly: TypeForwardedTo(typeof(Coordination.Workers.RunInfo))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.SubmitOptions))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.DecisionUseRow))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectGuardRow))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectJournalRow))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.EffectRow))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.PostgresWorkersDbContext))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.RetryBudgetRow))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.SqliteWorkersDbContext))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.StepClaimRecord))]
[assembly: TypeForwardedTo(typeof(Coordination.Workers.WorkersDbContext))]
