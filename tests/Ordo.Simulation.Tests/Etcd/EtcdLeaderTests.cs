using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Backends.Etcd.Tests;

/// <summary>
/// What the simulator's worlds do not bring about: copies of a member, and strangers below the prefix.
/// </summary>
public sealed class EtcdLeaderTests
{
    private const ulong Boot = 5;

    private static readonly MemberId Self = new(1);
    private static readonly Instant Now = new(1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void A_machine_that_was_copied_with_its_memory_gives_nobody_the_answers_of_the_other(int underWay)
    {
        var (original, copy) = (Begin(), Begin());
        var first = Take(original, "invoices", commands: 2);
        if (underWay > 0)
        {
            Assert.NotEqual(first.Name, Take(copy, "orders", underWay).Name); // So neither overwrites the other.
        }

        Assert.Contains(
            "Another process orders as member 1",
            Assert.Throws<MemberInvariantException>(() => copy.Deliver([first], Now)).Message,
            StringComparison.Ordinal
        );
        Assert.Empty(copy.Messages);
        original.Deliver([first], Now);
        Assert.Equal(2, Assert.IsType<AppendRequest>(Assert.Single(original.Messages)).Entries.Length);
    }

    [Fact]
    public void A_later_start_stops_an_earlier_one_and_not_the_other_way_round()
    {
        var (earlier, later) = (Begin(), Begin(Boot + 1));
        later.Deliver([Take(earlier, "invoices", commands: 1)], Now);
        Assert.Throws<MemberInvariantException>(() =>
            earlier.Deliver([Take(later, "invoices", commands: 1, Boot + 1)], Now)
        );
    }

    [Fact]
    public void A_batch_whose_bytes_somebody_has_changed_is_not_delivered()
    {
        var leader = Begin();
        var changed = Take(leader, "invoices", commands: 1) with { Value = Take(Begin(), "orders", commands: 1).Value };
        Assert.Contains(
            "was not written by this version of Ordo",
            Assert.Throws<MemberInvariantException>(() => leader.Deliver([changed], Now)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_member_that_has_much_to_catch_up_with_sets_the_pace()
    {
        var leader = Begin(Boot + 1);
        for (var revision = 10; revision < 13; revision++)
        {
            Assert.False(leader.IsFarAhead);
            leader.Deliver([Take(Begin(), "invoices", commands: 30_000) with { Created = revision }], Now);
        }

        Assert.True(leader.IsFarAhead);
        leader.Receive(new AppendAccepted(new(1), ((AppendRequest)leader.Messages[0]).Commit));
        Assert.False(leader.IsFarAhead);
    }

    private static EtcdLeader Begin(ulong boot = Boot)
    {
        var leader = new EtcdLeader(
            Self,
            new Recovered(RaftRecovery.Empty, new OrdoState(), new Incarnation(boot, Record: 1), MemberNotes.None)
        );
        leader.Age.Hear(1000, Now, Now);
        return leader;
    }

    /// <summary>The first batch of a start, as etcd holds it.</summary>
    private static StoredKey Take(EtcdLeader leader, string sequence, int commands, ulong boot = Boot)
    {
        leader.Receive(new ForwardedCommands(boot, First: 1, [.. Enumerable.Range(1, commands).Select(Command)]));
        var (name, value) = leader.TakeBatch(Now)!.Value;
        return new StoredKey(name, Created: 10, Changed: 10, value);

        ReadOnlyMemory<byte> Command(int number)
        {
            var writer = new ByteWriter();
            CommandCodec.Encode(
                writer,
                new Origin(Self, boot, (ulong)number),
                timeMs: 0,
                session: null,
                new NextCommand(sequence)
            );
            return writer.WrittenMemory;
        }
    }
}
