using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;

namespace Ordo.Replication.Tests;

/// <summary>Tests that the decoders reject well-formed values with which a member could not start.</summary>
public sealed class UnusableValueTests
{
    [Theory]
    [InlineData("raft", 2, true, true)]
    [InlineData("raft", 1, true, false)]
    [InlineData("raft", 2, false, false)]
    [InlineData("etcd", 2, false, false)]
    public void Configuration_in_a_handshake_needs_unique_members_and_a_voter(
        string backend,
        int secondMember,
        bool areVoters,
        bool isValid
    )
    {
        var first = new MemberEntry(new MemberId(1), Guid.NewGuid(), areVoters);
        var second = new MemberEntry(new MemberId(secondMember, Generation: 1), Guid.NewGuid(), areVoters);
        var configuration = new ClusterConfiguration(Guid.NewGuid(), [first, second]) { LogBackendName = backend };
        var writer = new ByteWriter();
        HandshakeCodec.Write(writer, new Handshake(first.Id, new MemberId(2), first.DirectoryId, configuration));

        var (handshake, _) = HandshakeCodec.Read(writer.WrittenSpan[PeerFrameCodec.HeaderBytes..]);

        Assert.Equal(isValid, handshake is not null);
    }

    [Fact]
    public void Identity_of_a_member_that_has_started_needs_a_configuration()
    {
        var identity = new DirectoryIdentity(new MemberId(1), Guid.NewGuid(), Configuration: null);
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(writer, identity with { HasEverStarted = true });

        Assert.Null(ClusterConfigurationCodec.TryReadDirectoryIdentity(writer.WrittenSpan));
    }

    [Theory]
    [InlineData(long.MaxValue - 1, false)]
    [InlineData(long.MaxValue, true)]
    public void Index_of_an_entry_must_not_overflow(long previousIndex, bool fails)
    {
        var writer = new ByteWriter();
        RaftEntryCodec.Write(writer, new RaftEntry[1]);
        var reader = new ByteReader(writer.WrittenSpan);

        RaftEntryCodec.Read(ref reader, writer.WrittenMemory, new LogIndex(previousIndex));

        Assert.Equal(fails, reader.HasFailed);
    }
}
