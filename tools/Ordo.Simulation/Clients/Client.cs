using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// One client: it asks, waits for the end, thinks, and asks again, until the run closes. It prefers one member and goes
/// to others now and then.
/// </summary>
internal abstract class Client
{
    /// <summary>A topic with limits.</summary>
    public const string News = "news";

    /// <summary>A topic that replicas are made of: each of its messages counts.</summary>
    protected const string Ledger = "ledger";

    /// <summary>A topic that is removed and created again.</summary>
    public const string Brief = "brief";

    private static readonly string[] Shared = ["orders", "invoices"];

    private int _messages;

    protected Client(World world, int number)
    {
        World = world;
        Number = number;
        Random = world.RandomFor($"client {number}");
    }

    /// <summary>Whether the client has ended for good.</summary>
    public bool IsDone { get; private set; }

    protected World World { get; }

    protected int Number { get; }

    protected SeededRandom Random { get; }

    /// <summary>Whether no new request is begun any more.</summary>
    protected bool IsClosing => World.Events.Now >= World.ClosingAt;

    /// <summary>Whether to publish this time: only once somebody has used a topic, which not all seeds do.</summary>
    protected bool Publishes => World.Checks.Level.Now > FeatureLevel.First && Random.Chance(0.3);

    /// <summary>Begins.</summary>
    public void Start() => Think();

    /// <summary>Begins the next request.</summary>
    protected abstract void Ask();

    /// <summary>The request is over: thinks, and asks again.</summary>
    protected void Think()
    {
        if (IsClosing)
        {
            IsDone = true;
            return;
        }

        World.Events.After(Random.Between(TimeSpan.Zero, World.Profile.ThinkTime), Ask);
    }

    /// <summary>Tries something again after a while.</summary>
    protected void Again(Action what) =>
        World.Events.After(Random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(150)), what);

    /// <summary>A member to ask: often the own one, sometimes the one on which a fault is, else any.</summary>
    protected Host Pick()
    {
        var hosts = World.Hosts;
        return Random.Below(10) switch
        {
            < 5 => hosts[Number % hosts.Count],
            < 7 when World.Faults.Focus is { } focus => World.Host(focus),
            _ => hosts[Random.Below(hosts.Count)],
        };
    }

    /// <summary>A sequence that is never removed: one for all clients, or this client's own.</summary>
    protected string PickName() =>
        Random.Below(3) switch
        {
            var shared and < 2 => Shared[shared],
            _ => $"own-{Number}",
        };

    protected int PickCount() => Random.Chance(0.6) ? 1 : (int)Random.Between(2, 5);

    /// <summary>Messages that nobody else publishes, for a topic that is never removed unless one is given.</summary>
    protected PublishCommand PickPublication(string? topic = null, string? key = null) =>
        new(
            topic ?? (Random.Chance(0.5) ? News : Ledger),
            [.. Enumerable.Range(0, PickCount()).Select(_ => PickMessage())],
            Key: key
        );

    protected MessageContent PickMessage() =>
        new(
            Encoding.ASCII.GetBytes($"{(Random.Chance(0.01) ? "!" : "")}{Number}.{++_messages}"),
            Random.Chance(0.1) ? "text/plain" : ""
        );

    protected TopicLimits PickLimits() =>
        Random.Below(3) switch
        {
            0 => new TopicLimits(MaxMessages: Random.Between(1, 100)),
            1 => new TopicLimits(MaxBytes: Random.Between(100, 4000)),
            _ => new TopicLimits(MaxMessages: 100, MaxAgeMs: Random.Between(100, 10_000)),
        };

    protected TimeSpan PickDeadline() =>
        TimeSpan.FromMilliseconds(Random.Chance(0.1) ? Random.Between(1, 50) : Random.Between(500, 5000));

    protected void Try(
        Host target,
        Command command,
        SessionPlace? session,
        Action<CommandAttempt, Ending, CommandResult> ended,
        Principal principal = default
    ) => new CommandAttempt(World, target, command, session, ended, principal).Start(PickDeadline());
}
