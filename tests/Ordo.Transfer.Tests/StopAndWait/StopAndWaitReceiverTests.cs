using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

public sealed class StopAndWaitReceiverTests
{
    private static readonly PeerEndPoint ClientA = new(1, 5000);
    private static readonly PeerEndPoint ClientB = new(1, 5001);

    private readonly StopAndWaitReceiverHarness _harness = new();

    [Fact]
    public void Acknowledges_each_data_message()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 5");
        DeliverAndAssertResponses(ClientA, "d | 1 | ab |", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | d", "a | 3");
        AssertSingleStoredFile("a", "ab |d");
        Assert.Equal(
            [StopAndWaitSessionEvent.Started, StopAndWaitSessionEvent.Progress, StopAndWaitSessionEvent.Progress],
            _harness.SessionEvents
        );
    }

    [Fact]
    public void Sequence_numbers_continue_from_the_start_message()
    {
        DeliverAndAssertResponses(ClientA, "s | 41 | a | 2", "a | 42 | 1024");
        DeliverAndAssertResponses(ClientA, "d | 42 | x", "a | 43");
        DeliverAndAssertResponses(ClientA, "d | 43 | y", "a | 44");
        AssertSingleStoredFile("a", "xy");
    }

    [Fact]
    public void Acknowledges_an_empty_file_only_after_it_is_stored()
    {
        _harness.AutoCompletesFileWrites = false;
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 0");
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 0");
        _harness.CompletePendingFileWrites();
        Assert.Equal(["a | 1 | 1024"], _harness.DrainResponses());
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 0", "a | 1 | 1024");
        AssertSingleStoredFile("a", "");
    }

    [Fact]
    public void Acknowledges_the_last_message_only_after_the_file_is_stored()
    {
        _harness.AutoCompletesFileWrites = false;
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | y");
        DeliverAndAssertResponses(ClientA, "d | 2 | y");
        _harness.AdvanceTime(TimeSpan.FromSeconds(10));
        Assert.Empty(_harness.DrainResponses());
        _harness.CompletePendingFileWrites();
        Assert.Equal(["a | 3"], _harness.DrainResponses());
        AssertSingleStoredFile("a", "xy");
    }

    [Fact]
    public void Disk_failure_ends_only_the_affected_session()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        _harness.FailOpenFiles();
        DeliverStartAndAssertAck(ClientB, "s | 0 | b | 1");
        DeliverAndAssertResponses(ClientA, "d | 2 | y");
        DeliverAndAssertResponses(ClientB, "d | 1 | z", "a | 2");
        AssertSingleStoredFile("b", "z");
        Assert.Equal(1, _harness.UnknownPeerDatagramCount);
    }

    [Fact]
    public void Does_not_acknowledge_data_while_the_write_queue_is_full()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        _harness.HasWriteQueueCapacity = false;
        DeliverAndAssertResponses(ClientA, "d | 1 | xy");
        _harness.HasWriteQueueCapacity = true;
        DeliverAndAssertResponses(ClientA, "d | 1 | xy", "a | 2");
        AssertSingleStoredFile("a", "xy");
    }

    [Fact]
    public void Discards_out_of_order_data_and_acks_the_expected_sequence()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 3");
        DeliverAndAssertResponses(ClientA, "d | 2 | y", "a | 1");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 9 | q", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | yz", "a | 3");
        AssertSingleStoredFile("a", "xyz");
        Assert.Single(_harness.SessionEvents, StopAndWaitSessionEvent.DuplicateReceived);
    }

    [Fact]
    public void Never_stores_more_than_the_declared_size()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | xyz", "a | 2");
        AssertSingleStoredFile("a", "xy");
    }

    [Fact]
    public void Repeated_start_before_data_gets_the_same_ack()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | xy", "a | 2");
        AssertSingleStoredFile("a", "xy");
        Assert.Single(_harness.SessionEvents, StopAndWaitSessionEvent.Started);
    }

    [Fact]
    public void Duplicated_start_does_not_abort_a_transfer()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 2");
        _harness.AdvanceTime(TimeSpan.FromSeconds(0.3));
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | y", "a | 3");
        AssertSingleStoredFile("a", "xy");
    }

    [Fact]
    public void Client_restart_on_the_same_port_replaces_its_session()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "s | 0 | a | 2");
        _harness.AdvanceTime(TimeSpan.FromSeconds(0.5));
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | yz", "a | 2");
        AssertSingleStoredFile("a", "yz");
    }

    [Fact]
    public void Different_start_replaces_the_session_immediately()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverStartAndAssertAck(ClientA, "s | 0 | b | 1");
        Assert.Equal(1, _harness.Receiver.SessionCount);
        DeliverAndAssertResponses(ClientA, "d | 1 | y", "a | 2");
        AssertSingleStoredFile("b", "y");
    }

    [Fact]
    public void Fast_sessions_count_toward_the_limit_but_upgrades_are_still_acked()
    {
        var harness = new StopAndWaitReceiverHarness(
            new StopAndWaitReceiverOptions { MaxSessions = 3, SupportsFastMode = true }
        );
        harness.Receiver.FastModeSessionCount = 2;
        harness.DeliverDatagram(ClientA, "s | 0 | a | 5");
        harness.DeliverDatagram(ClientB, "s | 0 | b | 5");
        harness.DeliverDatagram(ClientB, "s | 0 | b | 05");
        Assert.Equal(["a | 1 | 1024", "a | 1 | 01024"], harness.DrainResponses());
        Assert.Equal(
            (1, 1, 1),
            (harness.Receiver.SessionCount, harness.OpenFileCount, harness.SessionLimitRejectionCount)
        );
    }

    [Fact]
    public void Replaced_session_leaves_no_timer()
    {
        for (var i = 0; i < 100; i++)
        {
            DeliverStartAndAssertAck(ClientA, $"s | 0 | {"ab"[i % 2]} | 2");
            _harness.AdvanceTime(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal((1, 1), (_harness.Receiver.SessionCount, _harness.Receiver.ScheduledDeadlineCount));
        Assert.Equal(
            _harness.Now + (StopAndWaitReceiver.IdleTimeout - TimeSpan.FromMilliseconds(1)),
            _harness.Receiver.NextTickAt
        );
    }

    [Fact]
    public void Session_expires_after_a_slow_disk_write_completes()
    {
        _harness.AutoCompletesFileWrites = false;
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 1");
        DeliverAndAssertResponses(ClientA, "d | 1 | x");
        Assert.Equal(0, _harness.Receiver.ScheduledDeadlineCount);
        _harness.AdvanceTime(StopAndWaitReceiver.IdleTimeout * 2);
        _harness.CompletePendingFileWrites();
        Assert.Equal((1, 1), (_harness.Receiver.SessionCount, _harness.Receiver.ScheduledDeadlineCount));
        _harness.AdvanceTime(StopAndWaitReceiver.FinishedSessionLingerTime);
        Assert.Equal((0, 0), (_harness.Receiver.SessionCount, _harness.Receiver.ScheduledDeadlineCount));
    }

    [Fact]
    public void New_session_still_acks_the_last_message_of_the_previous_one()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | y", "a | 3");
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | y", "a | 3");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverAndAssertResponses(ClientA, "d | 2 | z", "a | 3");
        Assert.Equal(
            ["xy", "xz"],
            _harness.StoredFiles.Select(file => System.Text.Encoding.ASCII.GetString(file.Bytes))
        );
    }

    [Fact]
    public void Session_replaced_during_a_disk_write_sends_no_final_ack()
    {
        _harness.AutoCompletesFileWrites = false;
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 1");
        DeliverAndAssertResponses(ClientA, "d | 1 | x");
        DeliverStartAndAssertAck(ClientA, "s | 0 | b | 2");
        _harness.CompletePendingFileWrites();
        Assert.Empty(_harness.DrainResponses());
        AssertSingleStoredFile("a", "x");
    }

    [Fact]
    public void Acknowledges_a_duplicate_last_message_for_one_second()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 1");
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        _harness.AdvanceTime(TimeSpan.FromSeconds(0.999));
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        _harness.AdvanceTime(TimeSpan.FromSeconds(0.001));
        DeliverAndAssertResponses(ClientA, "d | 1 | x");
        Assert.Equal((1, 0), (_harness.UnknownPeerDatagramCount, _harness.Receiver.SessionCount));
    }

    [Fact]
    public void Idle_client_times_out_after_three_seconds_despite_other_traffic()
    {
        DeliverStartAndAssertAck(ClientA, "s | 0 | a | 2");
        _harness.AdvanceTime(TimeSpan.FromSeconds(2));
        DeliverAndAssertResponses(ClientA, "d | 1 | x", "a | 2");
        DeliverStartAndAssertAck(ClientB, "s | 0 | b | 1000");
        for (var sequence = 1; sequence < 30; sequence++)
        {
            _harness.AdvanceTime(TimeSpan.FromSeconds(0.1));
            DeliverAndAssertResponses(ClientB, $"d | {sequence} | x", $"a | {sequence + 1}");
        }

        Assert.DoesNotContain(StopAndWaitSessionEvent.TimedOut, _harness.SessionEvents);
        _harness.AdvanceTime(TimeSpan.FromSeconds(0.1));
        Assert.Single(_harness.SessionEvents, StopAndWaitSessionEvent.TimedOut);
        Assert.Equal((1, 1), (_harness.Receiver.SessionCount, _harness.OpenFileCount));
        DeliverAndAssertResponses(ClientA, "d | 2 | y");
        Assert.Empty(_harness.StoredFiles);
    }

    [Fact]
    public void Ignores_a_datagram_larger_than_the_buffer()
    {
        var harness = new StopAndWaitReceiverHarness(new StopAndWaitReceiverOptions { MaxDatagramSize = 16 });
        harness.DeliverDatagram(ClientA, "s | 0 | a | 9");
        harness.DeliverDatagram(ClientA, "d | 1 | 123456789");
        Assert.Equal(["a | 1 | 16"], harness.DrainResponses());
        harness.DeliverDatagram(ClientA, "d | 1 | 12345678");
        Assert.Equal(["a | 2"], harness.DrainResponses());
    }

    [Fact]
    public void Rejected_start_gets_no_response()
    {
        _harness.AcceptFilePredicate = start => start.FileName != "..";
        DeliverAndAssertResponses(ClientA, "s | 0 | .. | 9");
        DeliverAndAssertResponses(ClientA, "d | 1 | x");
        Assert.Equal((0, 1), (_harness.Receiver.SessionCount, _harness.UnknownPeerDatagramCount));
    }

    [Fact]
    public void Session_limit_evicts_only_old_half_open_sessions()
    {
        var harness = new StopAndWaitReceiverHarness(new StopAndWaitReceiverOptions { MaxSessions = 2 });
        harness.DeliverDatagram(ClientA, "s | 0 | a | 2");
        harness.DeliverDatagram(ClientB, "s | 0 | b | 2");
        harness.DeliverDatagram(ClientB, "d | 1 | x");
        harness.DeliverDatagram(ClientA with { Port = 1 }, "s | 0 | c | 2");
        Assert.Equal(["a | 1 | 1024", "a | 1 | 1024", "a | 2"], harness.DrainResponses());
        harness.AdvanceTime(StopAndWaitReceiver.HalfOpenEvictionAge);
        harness.DeliverDatagram(ClientA with { Port = 1 }, "s | 0 | c | 2");
        harness.DeliverDatagram(ClientA, "d | 1 | x");
        harness.DeliverDatagram(ClientB, "d | 2 | x");
        Assert.Equal(["a | 1 | 1024", "a | 3"], harness.DrainResponses());
        Assert.Equal(2, harness.Receiver.SessionCount);
    }

    [Theory]
    [InlineData(true, "s | 0 | a | 05000", "a | 1 | 01024")]
    [InlineData(true, "s | 0 | a | 00", "a | 1 | 01024")]
    [InlineData(true, "s | 0 | a | 5000", "a | 1 | 1024")]
    [InlineData(false, "s | 0 | a | 05000", "a | 1 | 1024")]
    public void Ack_signals_fast_mode_only_if_both_sides_support_it(
        bool supportsFastMode,
        string start,
        string expectedAck
    )
    {
        var harness = new StopAndWaitReceiverHarness(
            new StopAndWaitReceiverOptions { SupportsFastMode = supportsFastMode }
        );
        harness.DeliverDatagram(ClientA, start);
        Assert.Equal([expectedAck], harness.DrainResponses());
        Assert.Empty(harness.StoredFiles);
        harness.Receiver.DropHalfOpenSessionForFastMode(ClientA);
        Assert.Equal((0, 0), (harness.Receiver.SessionCount, harness.OpenFileCount));
    }

    [Fact]
    public void Accidental_leading_zero_in_the_size_still_allows_a_stop_and_wait_transfer()
    {
        var harness = new StopAndWaitReceiverHarness(new StopAndWaitReceiverOptions { SupportsFastMode = true });
        harness.DeliverDatagram(ClientA, "s | 0 | a | 02");
        harness.DeliverDatagram(ClientA, "d | 1 | xy");
        Assert.Equal(["a | 1 | 01024", "a | 2"], harness.DrainResponses());
        Assert.Single(harness.StoredFiles);
    }

    private void DeliverStartAndAssertAck(PeerEndPoint from, string start) =>
        DeliverAndAssertResponses(from, start, "a | 1 | 1024");

    private void DeliverAndAssertResponses(PeerEndPoint from, string message, params string[] expectedResponses)
    {
        _harness.DeliverDatagram(from, message);
        Assert.Equal(expectedResponses, _harness.DrainResponses());
    }

    private void AssertSingleStoredFile(string name, string content)
    {
        var file = Assert.Single(_harness.StoredFiles);
        Assert.Equal((name, content), (file.Name, System.Text.Encoding.UTF8.GetString(file.Bytes)));
    }
}
