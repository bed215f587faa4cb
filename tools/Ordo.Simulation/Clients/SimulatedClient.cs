using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that sends a request, waits for the outcome and pauses, until the run ends. The client prefers one member
/// but sometimes uses the other members.
/// </summary>
internal abstract class SimulatedClient
{
    /// <summary>A topic with retention limits.</summary>
    public const string RetentionTopicName = "news";

    /// <summary>A topic that is removed and created again.</summary>
    public const string ShortLivedTopicName = "brief";

    private static readonly string[] SharedSequenceNames = ["orders", "invoices"];

    private int _generatedMessageCount;

    protected SimulatedClient(SimulationWorld world, int number)
    {
        World = world;
        ClientNumber = number;
        Random = world.CreateNamedRandom($"client {number}");
    }

    public bool HasStopped { get; private set; }

    protected SimulationWorld World { get; }

    protected int ClientNumber { get; }

    protected SeededRandom Random { get; }

    /// <summary>Whether the client must not start new requests.</summary>
    protected bool IsStopping => World.EventQueue.Now >= World.ClientsStopAt;

    /// <summary>
    /// Decides at random whether the next request publishes messages. Always false until the cluster has applied its
    /// first topic command.
    /// </summary>
    protected bool ShouldPublishThisTime =>
        World.Checkers.TopicOffsetChecker.HasSeenTopicCommand && Random.NextBool(0.3);

    public void Start() => ScheduleNextRequest();

    protected abstract void SendNextRequest();

    /// <summary>Schedules the next request after a random pause, unless the client is stopping.</summary>
    protected void ScheduleNextRequest()
    {
        if (IsStopping)
        {
            HasStopped = true;
            return;
        }

        World.EventQueue.ScheduleAfter(Random.NextInRange(TimeSpan.Zero, World.Profile.MaxThinkTime), SendNextRequest);
    }

    protected void RetryLater(Action action) =>
        World.EventQueue.ScheduleAfter(
            Random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(150)),
            action
        );

    /// <summary>
    /// Picks the host for a request. The choices are the client's preferred member, the member that the latest fault
    /// affected, and a random member.
    /// </summary>
    protected SimulatedHost PickHost()
    {
        var hosts = World.Hosts;
        return Random.Next(10) switch
        {
            < 5 => hosts[ClientNumber % hosts.Count],
            < 7 when World.FaultScheduler.LatestFaultTargetId is { } faultTarget => World.GetHost(faultTarget),
            _ => hosts[Random.Next(hosts.Count)],
        };
    }

    /// <summary>Picks a shared sequence or the client's own. Neither is ever removed.</summary>
    protected string PickSequenceName() =>
        Random.Next(3) switch
        {
            var shared and < 2 => SharedSequenceNames[shared],
            _ => $"own-{ClientNumber}",
        };

    protected int PickIdCount() => Random.NextBool(0.6) ? 1 : (int)Random.NextInRange(2, 5);

    /// <summary>Generates unique messages. By default, they go to a topic that is never removed.</summary>
    protected PublishCommand GeneratePublishCommand(string? topic = null, string? key = null) =>
        new(
            topic ?? RetentionTopicName,
            [.. Enumerable.Range(0, PickIdCount()).Select(_ => GenerateMessage())],
            IdempotencyKey: key
        );

    protected MessageContent GenerateMessage()
    {
        var text = $"{ClientNumber}.{++_generatedMessageCount}";
        var contentType = Random.NextBool(0.1) ? "text/plain" : "";
        return new MessageContent(Encoding.ASCII.GetBytes(text), contentType, TopicReadChecker.GetHeaders(text));
    }

    protected TopicRetention PickRetention() =>
        Random.Next(3) switch
        {
            0 => new TopicRetention(MaxMessages: Random.NextInRange(1, 100)),
            1 => new TopicRetention(MaxBytes: Random.NextInRange(100, 4000)),
            _ => new TopicRetention(MaxMessages: 100, MaxAgeMs: Random.NextInRange(100, 10_000)),
        };

    protected TimeSpan PickRequestTimeout() =>
        TimeSpan.FromMilliseconds(Random.NextBool(0.1) ? Random.NextInRange(1, 50) : Random.NextInRange(500, 5000));

    protected void SendCommand(
        SimulatedHost target,
        Command command,
        SessionRequestId? sessionRequestId,
        Action<CommandAttempt, AttemptOutcome, CommandResult> onCompleted,
        Principal principal = default
    ) =>
        new CommandAttempt(World, target, command, sessionRequestId, onCompleted, principal).Start(
            PickRequestTimeout()
        );
}
