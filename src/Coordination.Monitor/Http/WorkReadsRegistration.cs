namespace Coordination.Monitor;

internal static class WorkReadsRegistration
{
    /// <summary>What shows everything that is not a run: ballots, effects, timers, dead letters, agents, flow, overview, decisions.</summary>
    public static void AddWorkReads(this IServiceCollection services)
    {
        services.AddSingleton<BallotReads>();
        services.AddSingleton<BallotBook>();
        services.AddSingleton<IndependenceReads>();
        services.AddSingleton<EffectReads>();
        services.AddSingleton<TimerReads>();
        services.AddSingleton<GroupReads>();
        services.AddSingleton<DeadLetterReads>();
        services.AddSingleton<DeadLetterService>();
        services.AddSingleton<OutboxReads>();
        services.AddSingleton<BrokerQueues>();
        services.AddSingleton<FlowReads>();
        services.AddSingleton<HostReads>();
        services.AddSingleton<AgentTypeReads>();
        services.AddSingleton<AgentReads>();
        services.AddSingleton<StatisticsReads>();
        services.AddSingleton<RunStatisticsReads>();
        services.AddSingleton<TypicalReads>();
        services.AddSingleton<SpendReads>();
        services.AddSingleton<BackendReads>();
        services.AddSingleton<RegistryReads>();
        services.AddHostedService<UsageCounter>();
        services.AddSingleton<NotificationStore>();
        services.AddSingleton<OverviewReads>();
        services.AddSingleton<DecisionReads>();
        services.AddSingleton<NavReads>();
    }
}
