namespace Coordination.Workers;

// The worker's options that a test can choose.
public sealed partial class TestAgentContext
{
    /// <summary>
    /// The release whose defaults the step has, such as <c>0.7</c>. Name those of your workers, so that the test refuses what they refuse. Unless you set it,
    /// the variable <c>Coordination__Defaults</c> decides. An exported step has the defaults under which it began.
    /// </summary>
    /// <exception cref="ArgumentException">This release does not know those defaults.</exception>
    public string Defaults
    {
        get => EffectiveDefaults.Release;
        init => ChosenDefaults = ReleaseDefaults.Named(value ?? throw new ArgumentNullException(nameof(value)), nameof(Defaults));
    }

    /// <summary>Replays as a worker does under <see cref="AgentOptions.StrictReplay"/>. Unless you set it, <see cref="Defaults"/> decides.</summary>
    public bool StrictReplay
    {
        get => ChosenStrictReplay ?? EffectiveDefaults.StrictReplay;
        init => ChosenStrictReplay = value;
    }

    /// <summary>Refuses what a worker refuses under strict checks. Unless you set it, <see cref="Defaults"/> decides.</summary>
    public bool StrictChecks
    {
        get => ChosenStrictChecks ?? EffectiveDefaults.StrictChecks;
        init => ChosenStrictChecks = value;
    }

    /// <summary>Replays as a worker does under <see cref="AgentOptions.KeepModelAnswers"/>.</summary>
    public bool KeepModelAnswers { get; init; }

    /// <summary>Asks for typed answers as a worker does under <see cref="AgentOptions.ResponseFormatWithTools"/>.</summary>
    public bool ResponseFormatWithTools { get; init; }

    /// <summary>Refuses the tools that a worker refuses under <see cref="AgentOptions.Contained"/>.</summary>
    public bool Contained { get; init; }

    /// <inheritdoc cref="AgentOptions.Unguarded"/>
    public IReadOnlyList<string> Unguarded { get; init; } = [];

    /// <summary>The model's functions that need no wrapper, as on a worker whose <see cref="AgentOptions.Tools"/> lists them as pure.</summary>
    public IReadOnlyList<string> PureTools { get; init; } = [];

    private ReleaseDefaults? ChosenDefaults { get; init; }

    private bool? ChosenStrictReplay { get; init; }

    private bool? ChosenStrictChecks { get; init; }

    private ReleaseDefaults EffectiveDefaults => ChosenDefaults ?? (field ??= ProgramDefaults.OfEnvironment());
}
