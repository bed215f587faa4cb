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
        var machine = CreateSequencer();
        machine.AppendBatches([ForwardCommandsAndBuildEtcdBatch(machine, "invoices", commands: 1)], Now);
        machine.HandleRequest(new EtcdRequest.RecordSnapshot(new LogIndex(1)));

        machine.HandleRequest(new EtcdRequest.WithdrawSnapshot());
        Assert.Equal(0, machine.GetCoveredRevision(logStartRevision: 10));

        machine.HandleRequest(new EtcdRequest.ResumeAfterSnapshot(new LogIndex(9), new Term((20 << 16) + 1)));
        Assert.Equal(10, machine.LastBatchRevision);

        machine.OnLogStartRead(15);
        Assert.False(machine.NeedsSnapshot);
        Assert.Equal(20, machine.GetCoveredRevision(logStartRevision: 15));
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
        var machine = CreateSequencer();
        var changed = ForwardCommandsAndBuildEtcdBatch(machine, "invoices", commands: 1) with
        {
            Value = ForwardCommandsAndBuildEtcdBatch(CreateSequencer(), "orders", commands: 1).Value,
        };
        Assert.Contains(
            "was not written by this version of Ordo",
            Assert.Throws<MemberInvariantException>(() => machine.AppendBatches([changed], Now)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Reports_a_member_as_lagging_until_it_acknowledges_the_backlog()
    {
        var machine = CreateSequencer(DefaultIncarnation + 1);
        for (var revision = 10; revision < 13; revision++)
        {
            Assert.False(machine.IsMemberLagging);
            machine.AppendBatches(
                [
                    ForwardCommandsAndBuildEtcdBatch(CreateSequencer(), "invoices", commands: 30_000) with
                    {
                        CreateRevision = revision,
                    },
                ],
                Now
            );
        }

        Assert.True(machine.IsMemberLagging);
        var firstBatch = (EtcdInput.EntriesCommitted)machine.InputsForMember[0];
        machine.HandleRequest(new EtcdRequest.AcknowledgeEntries(firstBatch.Entries[^1].Index));
        Assert.False(machine.IsMemberLagging);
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
        var machine = CreateSequencer(DefaultIncarnation + 1);

        for (var revision = 10; revision < 30; revision++)
        {
            machine.AppendBatches([new EtcdKeyValue(name, revision, revision, value)], Now);
        }

        Assert.True(machine.IsMemberLagging);
        machine.HandleRequest(new EtcdRequest.AcknowledgeEntries(new LogIndex(10)));
        Assert.False(machine.IsMemberLagging);
    }

    [Fact]
    public void Waits_for_as_many_requests_as_the_previous_put_contained()
    {
        var machine = CreateSequencer();
        var committedAt = Now + TimeSpan.FromMilliseconds(2);
        Propose(commandNumber: 1, requestCount: 20);
        var (name, value) = machine.DequeueBatchToPut(Now)!.Value;
        machine.OnBatchStored();
        machine.AppendBatches([new EtcdKeyValue(name, CreateRevision: 10, ModRevision: 10, value)], committedAt);

        Propose(commandNumber: 2, requestCount: 19);
        Assert.Null(machine.DequeueBatchToPut(committedAt));

        Propose(commandNumber: 3, requestCount: 1);
        Assert.NotNull(machine.DequeueBatchToPut(committedAt));

        void Propose(ulong commandNumber, int requestCount)
        {
            var writer = new ByteWriter();
            var origin = new Origin(LocalMemberId, DefaultIncarnation, commandNumber);
            var batch = new BatchCommand([.. Enumerable.Repeat(new BatchItem(new NextIdsCommand("a")), requestCount)]);
            CommandCodec.Encode(writer, origin, timeMs: 0, sessionRequestId: null, batch);
            machine.HandleRequest(new EtcdRequest.Propose(commandNumber, [writer.WrittenMemory]));
        }
    }

    private static EtcdLogMachine CreateSequencer(ulong incarnation = DefaultIncarnation)
    {
        var machine = new EtcdLogMachine(
            LocalMemberId,
            new RecoveredState(
                RaftRecoveredState.Empty,
                new OrdoState(),
                new IncarnationRecord(incarnation, RecordNumber: 1),
                MemberMetadata.Empty
            )
        );
        machine.ClusterClock.RecordObservedClusterTime(1000, Now, Now);
        return machine;
    }

    /// <summary>
    /// Passes commands to a new machine. Returns the etcd key and value that the machine writes for this first
    /// batch.
    /// </summary>
    private static EtcdKeyValue ForwardCommandsAndBuildEtcdBatch(
        EtcdLogMachine machine,
        string sequence,
        int commands,
        ulong incarnation = DefaultIncarnation
    )
    {
        machine.HandleRequest(
            new EtcdRequest.Propose(FirstCommandNumber: 1, [.. Enumerable.Range(1, commands).Select(EncodeCommand)])
        );
        var (name, value) = machine.DequeueBatchToPut(Now)!.Value;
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
