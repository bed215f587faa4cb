using System.Diagnostics;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Probes all requests, and then runs one attack after another while a victim uses the cluster.</summary>
internal sealed class HostileRun(HostileOptions options, HostileCluster cluster)
{
    /// <summary>
    /// An attack continues while a heap grows by this much every two steps, up to a multiple of its time.
    /// </summary>
    private const int MinGrowthMib = 16;
    private const int MaxExtensionFactor = 6;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<string> _findings = [];
    private bool _needsReset;

    /// <summary>Performs a run, and returns whether it ended without a finding.</summary>
    public static async Task<bool> ExecuteAsync(HostileOptions options)
    {
        Console.WriteLine($"Starting 3 members with seed {options.Seed}. Logs: {options.OutputDirectory}");
        await using var cluster = new HostileCluster(options);
        var run = new HostileRun(options, cluster);
        await cluster.ResetAsync();
        foreach (var attack in await run.PlanAsync())
        {
            await (attack.Behavior == Behavior.Probe ? run.ProbeAsync(attack) : run.AttackAsync(attack));
        }

        Console.WriteLine($"\nFindings: {run._findings.Count}");
        run._findings.ForEach(Console.WriteLine);
        await File.WriteAllLinesAsync(
            Path.Combine(options.OutputDirectory, RunReport.ViolationsFileName),
            run._findings
        );
        return run._findings.Count == 0;
    }

    private async Task<IEnumerable<Attack>> PlanAsync()
    {
        if (options.Only.FirstOrDefault(attack => attack.Expand(cluster.Scene).All(IsRedundant)) is { } empty)
        {
            throw new InvalidOperationException(
                $"No request matches '{empty}'. The file costs.tsv of a run lists them."
            );
        }

        if (options.Only.Count > 0)
        {
            return options.Only;
        }

        var plan = AttackPlan.Create(await ProbeAsync(new Attack(Behavior.Probe))).ToList();
        await File.WriteAllLinesAsync(
            Path.Combine(options.OutputDirectory, "plan.txt"),
            plan.Select(attack => $"{attack}")
        );
        var end = _clock.Elapsed + options.Duration;
        return plan.TakeWhile(_ => _clock.Elapsed < end);

        bool IsRedundant(Combination combination) => combination.Encode(cluster.Scene) is null;
    }

    private async Task<List<Cost>> ProbeAsync(Attack attack)
    {
        List<Cost> costs = [];
        foreach (var role in attack.Expand(cluster.Scene).GroupBy(combination => combination.Role))
        {
            var observations = await WatchAsync(_ => MeasureAsync(role, costs));
            var verdicts = costs.Where(cost => cost.Request.Role == role.Key).CountBy(cost => cost.Answer.Verdict);
            var totals = string.Join(", ", verdicts.Select(count => $"{count.Value} {count.Key}".ToLowerInvariant()));
            Report(attack with { Role = role.Key }, totals, observations);
        }

        var lines = costs.Select(cost => $"{cost}").Prepend(Cost.Header);
        await File.AppendAllLinesAsync(Path.Combine(options.OutputDirectory, "costs.tsv"), lines);

        // The probe may have used up the writer's quotas, which would make its attacks harmless.
        _needsReset |= costs.Exists(cost => cost.Request.Role == Roles.Writer);
        return costs;
    }

    private async Task MeasureAsync(IEnumerable<Combination> combinations, List<Cost> costs)
    {
        using var prober = new Prober(cluster);
        var random = new Random(options.Seed);
        foreach (var target in combinations.GroupBy(combination => combination.Target))
        {
            // To save time, a target gets only a sample of the mutations if it denies the plain request, or if the
            // reader could already use it.
            var isSampled = costs.Exists(cost =>
                cost.Request.Target == target.Key
                && cost.IsPlain
                && cost.Answer.Verdict == Verdict.Accepted
                && cost.Request.Role == Roles.Reader
            );
            var isReported = false;
            foreach (var combination in target)
            {
                if ((isSampled && !random.OneIn(4)) || await prober.MeasureAsync(combination) is not { } cost)
                {
                    continue;
                }

                costs.Add(cost);
                isSampled |= cost is { IsPlain: true, Answer.Verdict: Verdict.Denied, Commands: 0 };
                if (!isReported && await prober.IsLoggedDenialAsync(cost))
                {
                    AddFinding(combination.ToAttack(Behavior.Probe), "denials", "A denied request entered the log.");
                    isReported = true;
                }
            }
        }
    }

    private async Task AttackAsync(Attack attack)
    {
        var totals = "not started";
        var result = await WatchAsync(async observations =>
        {
            await cluster.PrepareAttackAsync();
            await using var victim = new Victim(cluster, observations);
            await victim.StartAsync();
            await using (var attacker = await AttackerProcess.StartAsync(attack, victim.Scene, options.Seed))
            {
                await SustainAsync(attack, attacker, observations);
                totals = attacker.Totals;
            }

            // Losing all connections of the attacker at once is work for the members too.
            await Task.Delay(Step / 4);
        });
        Report(attack, $"{result}; {totals}", result);
    }

    private async Task SustainAsync(Attack attack, AttackerProcess attacker, Observations observations)
    {
        // TLS handshakes are slow for the attacker too, so many connections take longer than many requests.
        var duration = options.AttackDuration * (attack.Behavior.ConnectionCount >= 1_000 ? 2 : 1);
        if (attack.Mutation == Mutation.Abandoned.Name && duration < Victim.ExpiryLimit)
        {
            duration = Victim.ExpiryLimit;
        }

        var clock = Stopwatch.StartNew();
        var heapMib = observations.PeakHeapMib;
        var extendedEnd = TimeSpan.Zero;
        while ((clock.Elapsed < duration || clock.Elapsed < extendedEnd) && !observations.HasDamage)
        {
            await attacker.RunAsync(Step);
            if (observations.PeakHeapMib >= heapMib + MinGrowthMib && clock.Elapsed < duration * MaxExtensionFactor)
            {
                heapMib = observations.PeakHeapMib;
                extendedEnd = clock.Elapsed + (2 * Step);
            }
        }
    }

    /// <summary>Runs an action against an undamaged cluster, and then checks the members.</summary>
    private async Task<Observations> WatchAsync(Func<Observations, Task> action)
    {
        if (_needsReset)
        {
            await cluster.ResetAsync();
        }

        var observations = new Observations();
        try
        {
            await action(observations);
        }
        catch (Exception error) when (RequestErrors.Classify(error) is not null)
        {
            observations.Report("recovery", $"The cluster did not recover from earlier requests. {error.Message}");
        }

        cluster.CheckProcesses(observations);
        _needsReset = observations.HasDamage || observations.HasOutage;
        return observations;
    }

    private void Report(Attack attack, string summary, Observations observations)
    {
        Console.WriteLine($"{_clock.Elapsed.TotalSeconds, 5:F0} s  {attack}  {summary}");
        foreach (var (checker, message) in observations.Findings)
        {
            AddFinding(attack, checker, message);
        }
    }

    private void AddFinding(Attack attack, string checker, string message)
    {
        Console.WriteLine($"         FAILED {checker}: {message} ({attack})");
        _findings.Add($"{checker}: {message}\n  {options.GetCommand(attack)}");
    }
}
