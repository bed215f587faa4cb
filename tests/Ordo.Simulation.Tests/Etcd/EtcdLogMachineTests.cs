using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Etcd.Tests;

/// <summary>
/// Tests cases that the simulator does not produce. For example, two processes run as the same member, or another
/// program changes Ordo's keys in etcd.
/// </summary>
public sealed class EtcdLogMachineTests
{
    private const ulong DefaultIncarnation = 5;

    private static readonly MemberId LocalMemberId = new(1);
    private static readonly Instant Now = new(1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void Cloned_process_stops_on_a_batch_written_by_the_original(int commandsInFlight)
    {
        var (original, copy) = (CreateSequencer(), CreateSequencer());
        var first = ForwardCommandsAndBuildEtcdBatch(original, "invoices", commands: 2);
        if (commandsInFlight > 0)
        {
            Assert.NotEqual(
                first.RelativeKey,
                ForwardCommandsAndBuildEtcdBatch(copy, "orders", commandsInFlight).RelativeKey
            ); // The keys differ, so neither batch overwrites the other.
        }

        Assert.Throws<MemberInvariantException>(() => copy.AppendBatches([first], Now));
        Assert.Empty(copy.InputsForMember);
        original.AppendBatches([first], Now);
        Assert.Equal(
            2,
            Assert.IsType<EtcdInput.EntriesCommitted>(Assert.Single(original.InputsForMember)).Entries.Length
        );
    }

    [Fact]
    public void Damaged_member_covers_the_log_again_only_after_its_repair()
    {
        var sequencer = CreateSequencer();
        sequencer.AppendBatches([ForwardCommandsAndBuildEtcdBatch(sequencer, "invoices", commands: 1)], Now);
        sequencer.HandleRequest(new EtcdRequest.RecordSnapshot(new LogIndex(1)));

        sequencer.HandleRequest(new EtcdRequest.WithdrawSnapshot());
        Assert.Equal(0, sequencer.GetCoveredRevision(logStartRevision: 10));

        sequencer.HandleRequest(new EtcdRequest.ResumeAfterSnapshot(new LogIndex(9), new Term((20 << 16) + 1)));
        Assert.Equal(10, sequencer.LastBatchRevision);

        sequencer.OnLogStartRead(15);
        Assert.False(sequencer.NeedsSnapshot);
        Assert.Equal(20, sequencer.GetCoveredRevision(logStartRevision: 15));
    }

    [Fact]
    public void Newer_incarnation_stops_the_older_one_but_not_vice_versa()
    {
        var (earlier, later) = (CreateSequencer(), CreateSequencer(DefaultIncarnation + 1));
        later.AppendBatches([ForwardCommandsAndBuildEtcdBatch(earlier, "invoices", commands: 1)], Now);
        Assert.Throws<MemberInvariantException>(() =>
            earlier.AppendBatches(
                [ForwardCommandsAndBuildEtcdBatch(later, "invoices", commands: 1, DefaultIncarnation + 1)],
                Now
            )
        );
    }

    [Fact]
    public void Replaced_member_reads_past_the_batches_of_its_successor()
    {
        var incarnation = IncarnationRecord.GetBaseIncarnation(new MemberId(1, Generation: 1)) + 1;
        var batch = ForwardCommandsAndBuildEtcdBatch(CreateSequencer(incarnation), "a", commands: 1, incarnation);
        var replaced = CreateSequencer();

        replaced.AppendBatches([batch], Now);

        Assert.Single(replaced.InputsForMember);
    }

    [Fact]
    public void Rejects_a_batch_whose_value_was_modified()
    {
        var sequencer = CreateSequencer();
        var changed = ForwardCommandsAndBuildEtcdBatch(sequencer, "invoices", commands: 1) with
        {
            Value = ForwardCommandsAndBuildEtcdBatch(CreateSequencer(), "orders", commands: 1).Value,
        };
        Assert.Contains(
            "was not written by this version of Ordo",
            Assert.Throws<MemberInvariantException>(() => sequencer.AppendBatches([changed], Now)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Reports_a_member_as_lagging_until_it_acknowledges_the_backlog()
    {
        var sequencer = CreateSequencer(DefaultIncarnation + 1);
        for (var revision = 10; revision < 13; revision++)
        {
            Assert.False(sequencer.IsMemberLagging);
            sequencer.AppendBatches(
                [
                    ForwardCommandsAndBuildEtcdBatch(CreateSequencer(), "invoices", commands: 30_000) with
                    {
                        CreateRevision = revision,
                    },
                ],
                Now
            );
        }

        Assert.True(sequencer.IsMemberLagging);
        var firstBatch = (EtcdInput.EntriesCommitted)sequencer.InputsForMember[0];
        sequencer.HandleRequest(new EtcdRequest.AcknowledgeEntries(firstBatch.Entries[^1].Index));
        Assert.False(sequencer.IsMemberLagging);
    }

    [Fact]
    public void Reports_a_member_as_lagging_if_few_large_entries_are_waiting()
    {
        var writer = new ByteWriter();
        var publish = new PublishCommand("t", [new MessageContent(new byte[1_000_000])]);
        CommandCodec.Encode(writer, new Origin(LocalMemberId, DefaultIncarnation, 1), timeMs: 0, null, publish);
        var proposer = CreateSequencer();
        proposer.HandleRequest(new EtcdRequest.Propose(FirstCommandNumber: 1, [writer.WrittenMemory]));
        var (name, value) = proposer.DequeueBatchToPut(Now)!.Value;
        var sequencer = CreateSequencer(DefaultIncarnation + 1);

        for (var revision = 10; revision < 30; revision++)
        {
            sequencer.AppendBatches([new EtcdKeyValue(name, revision, revision, value)], Now);
        }

        Assert.True(sequencer.IsMemberLagging);
        sequencer.HandleRequest(new EtcdRequest.AcknowledgeEntries(new LogIndex(10)));
        Assert.False(sequencer.IsMemberLagging);
    }

    [Fact]
    public void Waits_for_as_many_requests_as_the_previous_put_contained()
    {
        var sequencer = CreateSequencer();
        var committedAt = Now + TimeSpan.FromMilliseconds(2);
        Propose(commandNumber: 1, requestCount: 20);
        var (name, value) = sequencer.DequeueBatchToPut(Now)!.Value;
        sequencer.OnBatchStored();
        sequencer.AppendBatches([new EtcdKeyValue(name, CreateRevision: 10, ModRevision: 10, value)], committedAt);

        Propose(commandNumber: 2, requestCount: 19);
        Assert.Null(sequencer.DequeueBatchToPut(committedAt));

        Propose(commandNumber: 3, requestCount: 1);
        Assert.NotNull(sequencer.DequeueBatchToPut(committedAt));

        void Propose(ulong commandNumber, int requestCount)
        {
            var writer = new ByteWriter();
            var origin = new Origin(LocalMemberId, DefaultIncarnation, commandNumber);
            var batch = new BatchCommand([.. Enumerable.Repeat(new BatchItem(new NextIdsCommand("a")), requestCount)]);
            CommandCodec.Encode(writer, origin, timeMs: 0, sessionRequestId: null, batch);
            sequencer.HandleRequest(new EtcdRequest.Propose(commandNumber, [writer.WrittenMemory]));
        }
    }

    private static EtcdLogMachine CreateSequencer(ulong incarnation = DefaultIncarnation)
    {
        var sequencer = new EtcdLogMachine(
            LocalMemberId,
            new RecoveredState(
                RaftRecoveredState.Empty,
                new OrdoState(),
                new IncarnationRecord(incarnation, RecordNumber: 1),
                MemberMetadata.Empty
            )
        );
        sequencer.ClusterClock.RecordObservedClusterTime(1000, Now, Now);
        return sequencer;
    }

    /// <summary>
    /// Passes commands to a new sequencer. Returns the etcd key and value that the sequencer writes for this first
    /// batch.
    /// </summary>
    private static EtcdKeyValue ForwardCommandsAndBuildEtcdBatch(
        EtcdLogMachine sequencer,
        string sequence,
        int commands,
        ulong incarnation = DefaultIncarnation
    )
    {
        sequencer.HandleRequest(
            new EtcdRequest.Propose(FirstCommandNumber: 1, [.. Enumerable.Range(1, commands).Select(EncodeCommand)])
        );
        var (name, value) = sequencer.DequeueBatchToPut(Now)!.Value;
        return new EtcdKeyValue(name, CreateRevision: 10, ModRevision: 10, value);

        ReadOnlyMemory<byte> EncodeCommand(int number)
        {
            var writer = new ByteWriter();
            CommandCodec.Encode(
                writer,
                new Origin(LocalMemberId, incarnation, (ulong)number),
                timeMs: 0,
                sessionRequestId: null,
                new NextIdsCommand(sequence)
            );
            return writer.WrittenMemory;
        }
    }
}
