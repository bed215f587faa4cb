namespace Ordo.FaultInjector.Hostile;

/// <summary>The options of one hostile run. <see cref="HostileCommand"/> describes them.</summary>
internal sealed record HostileOptions(
    int Seed,
    TimeSpan Duration,
    TimeSpan AttackDuration,
    Backend Backend,
    IReadOnlyList<Attack> Only,
    string Executable,
    string OutputDirectory
)
{
    /// <summary>Returns the command that repeats one attack.</summary>
    public string GetCommand(Attack attack) =>
        $"./test faults hostile --ordo '{Executable}' --backend {Backend.ToString().ToLowerInvariant()} --seed {Seed} "
        + $"--attack-seconds {AttackDuration.TotalSeconds} --only '{attack}'";
}
