using System.Runtime.CompilerServices;

// Programs compiled against earlier releases expect these types in this assembly.
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.AnswerRecord))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.AuditRecord))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.MonitorDbContext))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.OperationItemRecord))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.OperationRecord))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.PostgresMonitorDbContext))]
[assembly: TypeForwardedTo(typeof(Coordination.Monitor.SqliteMonitorDbContext))]
