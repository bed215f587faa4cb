using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Feeds a state like one member does: it numbers the commands, stamps them, and checks that each is applied.
/// </summary>
internal sealed class Driver(OrdoState state)
{
    public const long Hour = 60 * 60 * 1000;
    public const long Day = 24 * Hour;

    private readonly ByteWriter _writer = new();
    private ulong _number = state.LastApplied(new MemberId(1)).Number;

    public Driver()
        : this(new OrdoState()) { }

    public Driver(StateLimits limits)
        : this(new OrdoState(limits)) { }

    public OrdoState State { get; } = state;

    /// <summary>The clock of the proposer.</summary>
    public long TimeMs { get; set; } = state.TimeMs == 0 ? 1_700_000_000_000 : state.TimeMs;

    /// <summary>The wall clock of the member that receives the commands.</summary>
    public long ClockMs { get; set; } = 1000;

    /// <summary>The sender of the commands.</summary>
    public Principal Principal { get; set; } = Principal.System;

    public void SetTopicQuota(long bytes) =>
        Apply(new SetQuotasCommand(State.Quotas.Current with { TopicBytes = bytes }));

    /// <summary>Applies one command for another principal.</summary>
    public CommandResult ApplyAs(Principal principal, Command command, SessionPlace? session = null)
    {
        var before = Principal;
        Principal = principal;
        var result = Apply(command, session);
        Principal = before;
        return result;
    }

    /// <summary>Creates or updates a user, and returns it.</summary>
    public AccessUser Grant(string name, Right right, string prefix = "", int quotaPercent = 0)
    {
        var command = new SetAccessCommand(name, default, [new AccessRule(right, prefix)])
        {
            QuotaPercent = quotaPercent,
        };
        Assert.Equal(CommandStatus.Ok, Apply(command).Status);
        return State.Access.Users.Single(user => user.Name == name);
    }

    public void Revoke(string name) =>
        Assert.Equal(CommandStatus.Ok, Apply(new SetAccessCommand(name, default, [])).Status);

    public CommandResult Apply(Command command, SessionPlace? session = null)
    {
        var applied = State.Apply(Encode(new Origin(new MemberId(1), 1, ++_number), command, session));
        Assert.Equal(ApplyOutcome.Applied, applied.Outcome);
        return applied.Result;
    }

    public ApplyOutcome Apply(Origin origin) => State.Apply(Encode(origin, new NextCommand("a"))).Outcome;

    public byte[] Encode(Origin origin, Command command, SessionPlace? session = null)
    {
        _writer.Clear();
        CommandCodec.Encode(_writer, origin, TimeMs, session, command, ClockMs, Principal);
        return _writer.ToArray();
    }

    public ulong OpenSession() => Apply(new OpenSessionCommand()).SessionId;

    public CommandResult Next(string name = "a", int count = 1, bool create = true, string? key = null) =>
        Apply(new NextCommand(name, count, create, key));

    public SequenceView Sequence(string name = "a") => State.Sequences.TryGet(name, out var info) ? info : default;
}

/// <summary>Images as one array of bytes.</summary>
internal static class Images
{
    public static byte[] Image(this OrdoState state) => state.Capture().Bytes();

    public static byte[] Bytes(this StateImage image)
    {
        var writer = new ByteWriter();
        image.Write(writer.Raw);
        return writer.ToArray();
    }

    public static OrdoState Restore(byte[] image)
    {
        var loader = new StateLoader();
        loader.Feed(image);
        return loader.Finish();
    }

    public static OrdoState Load(byte[] image, StateLimits limits)
    {
        var loader = new StateLoader(limits);
        loader.Feed(image);
        return loader.Finish();
    }
}

internal static class Answers
{
    /// <summary>
    /// A sum over all that a state holds besides its clock and what was applied of each member: a refusal leaves it as
    /// it was.
    /// </summary>
    public static ulong Held(this OrdoState state)
    {
        var moving = new ContentHash();
        moving.Add(new ClockRow(state.Position, state.TimeMs, state.Hash.Chain));
        var (boot, number) = state.LastApplied(new MemberId(1));
        moving.Add(new OriginRow(new MemberId(1), boot, number));
        return state.Hash.Content - moving.Value;
    }

    /// <summary>What a session keeps under one of its numbers.</summary>
    public static bool TryAnswer(this OrdoState state, ulong session, ulong number, out CommandResult result)
    {
        var found = state.Sessions.TryFindAnswer(
            session,
            number,
            new Moment(state.Position, state.TimeMs),
            out var answer
        );
        result = found ? answer.Result : default;
        return found;
    }
}
