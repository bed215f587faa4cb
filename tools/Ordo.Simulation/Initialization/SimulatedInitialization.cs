using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>
/// Simulates the operators who request an initialization, and the cluster ID in an external log.
/// </summary>
internal sealed class SimulatedInitialization(SimulationWorld world)
{
    private readonly SeededRandom _random = world.CreateNamedRandom("initialization");

    public InitializationChecker Checker { get; } = new();

    /// <summary>Only trials have an admin, because the checkers of the main run start with an empty state.</summary>
    public string AdminTokenHash => world.IsInitializationTrial ? new string('a', 64) : "";

    /// <summary>The cluster that the external log belongs to, or null if that log is empty.</summary>
    public ClusterProposal? ExternalLogCluster { get; set; }

    /// <summary>
    /// Starts two careless operators. They send requests to random members until the run ends, so they also try to
    /// initialize a running cluster, and members that have lost their disks.
    /// </summary>
    public void StartOperators()
    {
        ScheduleRequest();
        ScheduleRequest();
    }

    /// <summary>Reads the external log for a member until the member belongs to a cluster.</summary>
    public void PollExternalLog(MemberProcess process)
    {
        if (process.Identity.Configuration is not null)
        {
            return;
        }

        ExternalLogState state = ExternalLogCluster switch
        {
            null => new ExternalLogState.Empty("simulated"),
            { } cluster => new ExternalLogState.InUse(cluster.ClusterId),
        };
        process.ScheduleAction(PickDelay(maxMs: 100), () =>
        {
            process.OnExternalLogRead(state);
            PollExternalLog(process);
        });
    }

    public void CreateExternalLog(MemberProcess process, ClusterProposal proposal) =>
        process.ScheduleAction(PickDelay(maxMs: 50), () =>
        {
            if (ExternalLogCluster is null)
            {
                Checker.OnExternalLogCreated(proposal.ClusterId);
                ExternalLogCluster = proposal;
            }
        });

    private void ScheduleRequest() => world.EventQueue.ScheduleAfter(PickDelay(maxMs: 300), () =>
        {
            var host = world.Hosts[_random.Next(world.Hosts.Count)];
            host.Process?.Initialize(timeout: PickDelay(maxMs: 1000), result => OnResult(host, result));
            ScheduleRequest();
        });

    private void OnResult(SimulatedHost host, InitializationResult result)
    {
        world.Trace.WriteLine($"M{host.MemberId} answers init with {result.Outcome}: {result.Message}");
        world.Counters.InitializationsSucceeded += result.Outcome == InitializationOutcome.Initialized ? 1 : 0;
        world.Counters.InitializationsRefused += result.Outcome == InitializationOutcome.Refused ? 1 : 0;
        world.Counters.InitializationsTimedOut += result.Outcome == InitializationOutcome.Unavailable ? 1 : 0;
    }

    private TimeSpan PickDelay(int maxMs) =>
        _random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(maxMs));
}
