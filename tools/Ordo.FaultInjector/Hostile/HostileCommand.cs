using System.CommandLine;

namespace Ordo.FaultInjector.Hostile;

/// <summary>The command <c>./test faults hostile</c>.</summary>
internal static class HostileCommand
{
    public const string Name = "hostile";
    public const string AttackerName = "attacker";

    public static Command Create(
        Option<int> seed,
        Option<Backend> backend,
        Option<FileInfo> executable,
        Func<string> buildOrdo
    )
    {
        var seconds = RangeOption.Create(
            "--seconds",
            "How long to start new attacks after the probe.",
            defaultValue: 240,
            min: 0,
            max: 1_800
        );
        var attackSeconds = RangeOption.Create(
            "--attack-seconds",
            "The length of an attack. It is extended while a member's heap grows.",
            defaultValue: 4,
            min: 1,
            max: 60
        );
        var only = new Option<string[]>("--only")
        {
            Description = "Run exactly these attacks. The last three parts of a name may contain *.",
            HelpName = "BEHAVIOR:ROLE:TARGET:MUTATION ...",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command(Name, "Checks that hostile clients cannot stop a cluster or harm another user.")
        {
            seed,
            seconds,
            attackSeconds,
            backend,
            only,
            executable,
            CreateAttackerCommand(),
        };
        command.SetAction(arguments =>
        {
            var chosenSeed = arguments.GetResult(seed) is null ? Random.Shared.Next() : arguments.GetValue(seed);
            var options = new HostileOptions(
                chosenSeed,
                TimeSpan.FromSeconds(arguments.GetValue(seconds)),
                TimeSpan.FromSeconds(arguments.GetValue(attackSeconds)),
                arguments.GetValue(backend),
                [.. (arguments.GetValue(only) ?? []).Select(Attack.Parse)],
                arguments.GetValue(executable)?.FullName ?? buildOrdo(),
                Repository.CreateArtifactsDirectory($"faults/hostile-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{chosenSeed}")
            );
            return HostileRun.ExecuteAsync(options).GetAwaiter().GetResult() ? 0 : 1;
        });
        return command;
    }

    private static Command CreateAttackerCommand()
    {
        var attack = new Argument<string>("attack");
        var seed = new Argument<int>("seed");
        var command = new Command(AttackerName) { Hidden = true, Arguments = { attack, seed } };
        command.SetAction(arguments =>
            Attacker.Run(Attack.Parse(arguments.GetRequiredValue(attack)), arguments.GetValue(seed))
        );
        return command;
    }
}
