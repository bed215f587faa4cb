using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>
/// Tests each rule of the leader election and of Zab (ZooKeeper's atomic broadcast protocol) in a scenario that depends
/// on the rule.
/// </summary>
public sealed class FilesNodeTests
{
    private readonly SimulatedFilesCluster _cluster = new();

    [Fact]
    public void Highest_server_number_wins_among_equal_histories()
    {
        _cluster.StartServersAndSettle(0, 1, 2);

        Assert.Equal(2, _cluster.LastEstablishedLeaderId);
        Assert.Contains((0, 2, new ElectionRequest(new ElectionRank(0, default))), _cluster.SentMessages);
        Assert.Contains((2, 0, new HigherRankResponse(new ElectionRank(2, default))), _cluster.SentMessages);
        Assert.Contains((0, 2, new LowerRankResponse(new ElectionRank(0, default))), _cluster.SentMessages);
        Assert.Contains(
            (2, 0, new CoordinatorMessage(new ElectionRank(2, default), IsLeaderEstablished: false)),
            _cluster.SentMessages
        );
    }

    [Fact]
    public void Change_survives_if_only_the_crashed_leader_knew_it_was_committed()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.DropMessagePredicate = (_, to, message) =>
            message is TransactionCommit || (message is TransactionProposal && to == 1);
        Assert.Contains("CREATED", _cluster.ExecuteClientCommand(2, "create a"));

        _cluster.DropMessagePredicate = (_, _, _) => false;
        _cluster.KillServer(2);
        _cluster.RunForSeconds(seconds: 2);

        Assert.Equal(0, _cluster.LastEstablishedLeaderId);
        Assert.Contains("READING", _cluster.ExecuteClientCommand(1, "read a"));
    }

    [Fact]
    public void Election_winner_with_a_stale_history_does_not_become_leader()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.KillServer(1);
        _cluster.ExecuteClientCommand(2, "create a");
        _cluster.KillServer(2);

        _cluster.DropMessagePredicate = (from, _, message) => from == 0 && message is ElectionMessage;
        _cluster.SentMessages.Clear();
        _cluster.StartServersAndSettle(1);

        Assert.Contains(_cluster.SentMessages, sent => sent is (1, 0, CoordinatorMessage));
        Assert.DoesNotContain(_cluster.SentMessages, sent => sent is (0, 1, FollowerInfo));
        _cluster.DropMessagePredicate = (_, _, _) => false;
        Assert.Contains("ALREADY EXISTS", _cluster.ExecuteClientCommand(1, "create a"));
    }

    [Fact]
    public void Leader_steps_down_if_a_follower_has_a_more_recent_history()
    {
        _cluster.StartServersAndSettle(2);
        _cluster.SentMessages.Clear();

        _cluster.DeliverMessage(0, 2, new FollowerInfo(new ElectionRank(0, new Zxid(1, 5)), 1, AcceptedEpoch: 1, 0, 0));
        _cluster.RunForSeconds(seconds: 0.1);

        Assert.DoesNotContain(_cluster.SentMessages, sent => sent.Message is NewEpoch);
        Assert.Contains(_cluster.SentMessages, sent => sent.Message is ElectionRequest);
    }

    [Fact]
    public void Follower_rejects_a_replay_that_replaces_committed_transactions()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create a");
        _cluster.KillServer(0);

        _cluster.MessageRewriter = message =>
            message switch
            {
                HistoryReplay => new HistoryReplay(KeptPrefixLength: 0),
                NewLeader proposal => proposal with { CommittedCount = 0 },
                _ => message,
            };
        _cluster.StartServersAndSettle(0);

        Assert.Contains(_cluster.PrintedLines, printed =>
            printed.Line.Contains("unexpected HistoryReplay", StringComparison.Ordinal)
        );
        Assert.Contains("READING", _cluster.ExecuteClientCommand(0, "read a"));
    }

    [Fact]
    public void Follower_restart_does_not_change_the_leader()
    {
        _cluster.StartServersAndSettle(0, 1);
        _cluster.StartServersAndSettle(2);
        _cluster.KillServer(2);
        _cluster.StartServersAndSettle(2);

        Assert.Contains("CREATED", _cluster.ExecuteClientCommand(2, "create a"));
        Assert.All(_cluster.SentMessages.Where(sent => sent.Message is NewLeader), sent => Assert.Equal(1, sent.From));
    }

    [Theory]
    [InlineData(nameof(TransactionRequest))]
    [InlineData(nameof(TransactionAck))]
    public void Command_in_flight_during_a_failover_is_applied_once(string lostMessage)
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create a");
        _cluster.DropMessagePredicate = (_, to, message) => to == 2 && message.GetType().Name == lostMessage;
        var first = _cluster.SendClientCommand(0, "append a x");
        var second = _cluster.SendClientCommand(0, "append a x");

        _cluster.KillServer(2);

        Assert.Contains("WROTE", _cluster.RunUntilResponse(first));
        Assert.Contains("WROTE", _cluster.RunUntilResponse(second));
        Assert.Equal("SERVER: READING FILE 'a':\nx\nx\n", _cluster.ExecuteClientCommand(0, "read a"));
    }

    [Fact]
    public void Minority_serves_reads_and_reports_outcome_unknown_or_no_quorum_for_writes()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create a");
        _cluster.DropMessagePredicate = (from, to, _) => from == 0 || to == 0;

        Assert.Equal("    SERVER: ERROR: OUTCOME UNKNOWN, 'create b'\n", _cluster.ExecuteClientCommand(0, "create b"));
        Assert.Equal(
            "    SERVER: ERROR: NO QUORUM, 'create c' NOT COMMITTED\n",
            _cluster.ExecuteClientCommand(0, "create c")
        );
        Assert.Equal("SERVER: READING FILE 'a':\n", _cluster.ExecuteClientCommand(0, "read a"));
    }

    [Fact]
    public void Empty_server_does_not_vote_until_it_has_caught_up()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.KillServer(0);
        _cluster.ExecuteClientCommand(2, "create a");
        _cluster.KillServer(1, losesDisk: true);
        _cluster.KillServer(2);

        // Servers 0 and 1 are a majority, but server 1 has lost its data and must not vote yet. If they elected a
        // leader, file "a" would be lost, because only server 2 still has it.
        _cluster.StartServersAndSettle(0, 1);
        Assert.Contains("NO QUORUM", _cluster.ExecuteClientCommand(0, "create a"));

        _cluster.StartServersAndSettle(2);
        _cluster.KillServer(2);
        Assert.Contains("ALREADY EXISTS", _cluster.ExecuteClientCommand(1, "create a"));
    }

    [Fact]
    public void Empty_server_does_not_join_a_deposed_leader()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.DropMessagePredicate = (from, to, _) => from == 2 || to == 2;
        _cluster.SentMessages.Clear();

        // The isolated server 2 still acts as the leader. It must not send its history to server 1, because server 1
        // may have helped to elect another leader in the meantime.
        _cluster.DeliverMessage(1, 2, new FollowerInfo(new ElectionRank(1, default), 1, AcceptedEpoch: 0, 0, 0));
        _cluster.DeliverMessage(1, 2, new HeartbeatAck(1));
        _cluster.RunForSeconds(seconds: 2);

        Assert.Contains(_cluster.SentMessages, sent => sent is (2, 1, LeaderInfo));
        Assert.DoesNotContain(_cluster.SentMessages, sent => sent is (2, 1, HistoryReplay));
    }

    [Fact]
    public void Empty_servers_do_not_bootstrap_while_a_server_with_a_history_responds()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create a");
        _cluster.KillServer(0, losesDisk: true);
        _cluster.KillServer(1, losesDisk: true);

        // Drop the messages that would let server 2 take part in an election or announce itself as the leader. Server 2
        // can still respond when another server announces that it has won.
        _cluster.DropMessagePredicate = (from, to, message) =>
            (from == 2 && message is CoordinatorMessage) || (to == 2 && message is ElectionRequest);
        _cluster.StartServersAndSettle(0, 1);
        _cluster.RunForSeconds(seconds: 10);

        Assert.Contains("NO QUORUM", _cluster.ExecuteClientCommand(0, "create b"));
    }

    [Fact]
    public void Manual_recovery_is_advised_only_when_too_few_servers_can_have_data()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(2, "create a");
        _cluster.KillServer(0, losesDisk: true);
        _cluster.KillServer(1, losesDisk: true);

        // Server 1 is down, so the other servers cannot know that server 1 has lost its data too.
        _cluster.StartServersAndSettle(0);
        Assert.True(HasPrinted("Server 0 is new or has lost its data"));
        Assert.False(HasPrinted("manual recovery"));

        _cluster.StartServersAndSettle(1);
        Assert.True(HasPrinted("manual recovery"));
        Assert.Contains("NOT SYNCHRONIZED", _cluster.ExecuteClientCommand(0, "read a"));

        bool HasPrinted(string text) =>
            _cluster.PrintedLines.Exists(printed => printed.Line.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public void Server_from_another_cluster_keeps_its_files_until_it_is_wiped()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create old");
        _cluster.KillServer(2);
        _cluster.KillServer(0, losesDisk: true);
        _cluster.KillServer(1, losesDisk: true);
        _cluster.StartServersAndSettle(0, 1);
        _cluster.ExecuteClientCommand(0, "create new");
        _cluster.ExecuteClientCommand(0, "append new longer");

        _cluster.StartServersAndSettle(2);

        Assert.Contains("READING", _cluster.ExecuteClientCommand(2, "read old"));
        Assert.Contains("NO QUORUM", _cluster.ExecuteClientCommand(2, "create a"));
        Assert.Contains("CREATED", _cluster.ExecuteClientCommand(0, "create a"));
        Assert.Single(GetPrintedErrorLines(1), line => line.Contains("Server 2 belongs to another cluster"));
        Assert.Single(GetPrintedErrorLines(2), line => line.Contains("Server 1 belongs to another cluster"));

        _cluster.KillServer(2, losesDisk: true);
        _cluster.StartServersAndSettle(2);
        Assert.Contains("READING", _cluster.ExecuteClientCommand(2, "read new"));
    }

    [Fact]
    public void Server_keeps_commits_that_a_quorum_restored_from_backups_has_lost()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(0, "create a");
        var restoreActions = new[]
        {
            _cluster.BackUpDiskAndGetRestoreAction(0),
            _cluster.BackUpDiskAndGetRestoreAction(1),
        }.ToList();
        _cluster.ExecuteClientCommand(0, "create lost");
        _cluster.KillServer(2);
        _cluster.KillServer(0);
        _cluster.KillServer(1);
        restoreActions.ForEach(restore => restore());
        _cluster.StartServersAndSettle(0, 1);
        _cluster.ExecuteClientCommand(0, "create b");

        _cluster.StartServersAndSettle(2);

        Assert.Contains("READING", _cluster.ExecuteClientCommand(2, "read lost"));
        Assert.Contains(GetPrintedErrorLines(1), line => line.Contains("Server 2 has committed a different history"));
        Assert.Contains(GetPrintedErrorLines(2), line => line.Contains("Leader 1 has a different history"));

        // Server 2 has a conflicting history, so it must not count toward a quorum. Without server 0, no new leader can
        // be established.
        _cluster.KillServer(0);
        _cluster.SentMessages.Clear();
        _cluster.RunForSeconds(seconds: 10);
        Assert.DoesNotContain(_cluster.SentMessages, sent => sent.Message is NewEpoch);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Server_denies_no_file_until_it_has_caught_up(bool losesDisk)
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.KillServer(0, losesDisk);
        _cluster.ExecuteClientCommand(2, "create a");

        _cluster.DropMessagePredicate = (_, _, message) => message is NewLeader;
        _cluster.StartServersAndSettle(0);
        Assert.Contains("NOT SYNCHRONIZED", _cluster.ExecuteClientCommand(0, "read a"));

        _cluster.DropMessagePredicate = (_, _, _) => false;
        _cluster.KillServer(0);
        _cluster.StartServersAndSettle(0);
        Assert.Contains("READING", _cluster.ExecuteClientCommand(0, "read a"));
        Assert.Contains("NOT IN FILESYSTEM", _cluster.ExecuteClientCommand(0, "read b"));
    }

    [Fact]
    public void Interrupted_replay_has_no_effect_even_after_a_crash()
    {
        _cluster.StartServersAndSettle(0, 1, 2);
        _cluster.ExecuteClientCommand(2, "create a");
        _cluster.KillServer(0);
        _cluster.ExecuteClientCommand(2, "delete a");
        _cluster.ExecuteClientCommand(2, "create a");
        _cluster.ExecuteClientCommand(2, "append a new");

        _cluster.DropMessagePredicate = (_, _, message) => message is NewLeader;
        _cluster.StartServersAndSettle(0);
        Assert.Contains(_cluster.SentMessages, sent =>
            sent is (2, 0, TransactionCommit { Transaction.Command.TextToAppend: "new" })
        );
        Assert.Equal("SERVER: READING FILE 'a':\n", _cluster.ExecuteClientCommand(0, "read a"));
        _cluster.KillServer(0);
        _cluster.StartServersAndSettle(0);
        Assert.Equal("SERVER: READING FILE 'a':\n", _cluster.ExecuteClientCommand(0, "read a"));

        _cluster.DropMessagePredicate = (_, _, _) => false;
        _cluster.KillServer(0);
        _cluster.StartServersAndSettle(0);
        Assert.Equal("SERVER: READING FILE 'a':\nnew\n", _cluster.ExecuteClientCommand(0, "read a"));
    }

    [Fact]
    public void New_cluster_continues_after_the_last_epoch_of_an_imported_history()
    {
        _cluster.StartWithHistoryAndSettle(0, CreateImportedTransaction("create a", epoch: 7));
        _cluster.StartServersAndSettle(1, 2);

        Assert.Contains("ALREADY EXISTS", _cluster.ExecuteClientCommand(2, "create a"));
        Assert.Contains(_cluster.SentMessages, sent =>
            sent.Message is TransactionProposal { Transaction.Zxid: (8, 0) }
        );
    }

    [Fact]
    public void Imported_history_does_not_replace_that_of_a_running_cluster()
    {
        _cluster.StartServersAndSettle(0, 1);
        _cluster.ExecuteClientCommand(0, "create a");

        _cluster.StartWithHistoryAndSettle(2, CreateImportedTransaction("create b", epoch: 7));

        Assert.Contains("READING", _cluster.ExecuteClientCommand(2, "read a"));
        Assert.Contains("NOT IN FILESYSTEM", _cluster.ExecuteClientCommand(2, "read b"));
    }

    [Fact]
    public void Commands_beyond_the_pending_limit_are_rejected_immediately()
    {
        _cluster.StartServersAndSettle(0);
        for (var count = 0; count < FilesNode.MaxPendingClientWrites; count++)
        {
            _cluster.SendClientCommand(0, "create a");
        }

        Assert.Contains("TOO MANY PENDING COMMANDS", _cluster.ExecuteClientCommand(0, "create a"));
    }

    private IEnumerable<string> GetPrintedErrorLines(int server) =>
        _cluster
            .PrintedLines.Where(printed => printed.Server == server && printed.Line.Contains("ERROR"))
            .Select(printed => printed.Line);

    private static Transaction CreateImportedTransaction(string command, long epoch) =>
        new(new Zxid(epoch, 0), SimulatedFilesCluster.ParseCommand(command), RequestId: 0);
}
