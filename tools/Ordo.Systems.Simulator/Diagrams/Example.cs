using Ordo.Primitives;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;
using FilesMessage = Ordo.Systems.FileSystem.Core.Message;
using IdMessage = Ordo.Systems.PrimarySequencer.Core.Message;

namespace Ordo.Systems.Simulator.Diagrams;

/// <summary>A short, scripted run of one algorithm.</summary>
/// <param name="Name">Identifies the example in the page's URL.</param>
/// <param name="Explanation">What the reader should look for.</param>
internal sealed record Example(string Name, string Title, string Explanation, Action<Recording> Play)
{
    private static readonly FileCommand CreateFile = new("create", "a.txt", "");
    private static readonly Operation SaveKazan = new(OperationKind.Save, "Kazan", "a city");
    private static readonly Operation GetKazan = new(OperationKind.Get, "Kazan");

    public static IReadOnlyList<Example> All { get; } =
    [
        new(
            "sequencer",
            "Fixed sequencer: three clients request IDs",
            "Only the sequencer assigns IDs. It broadcasts each ID, and responds once every server has acknowledged "
                + "it. The requests of B and C overlap, but all servers deliver 2 before 3.",
            recording =>
            {
                var script = StartSequencer(recording);
                script.Call("A", 0, SequencerMessage.Request);
                script.Send("B", 0, SequencerMessage.Request);
                script.Send("C", 0, SequencerMessage.Request);
                script.Wait(50);
            }
        ),
        new(
            "sequencer-crash",
            "Fixed sequencer: the sequencer crashes",
            "The sequencer crashes after it has broadcast ID 2. No server can replace it, so B's first retry is lost. "
                + "After the restart, the sequencer continues from its disk, and B gets 3. No client ever gets 2.",
            recording =>
            {
                var script = StartSequencer(recording);
                script.Call("A", 0, SequencerMessage.Request);
                script.Send("B", 0, SequencerMessage.Request);
                script.Crash(script.WaitForState("last ID 2"), downMilliseconds: 1000);
                script.Wait(500);
                script.Send("B", 0, SequencerMessage.Request);
                script.Wait(600);
                script.Call("B", 0, SequencerMessage.Request);
            }
        ),
        new(
            "primary",
            "Primary: three clients call three servers",
            "Server 1 is the primary, and orders the requests alone. Every message between servers goes to or from it, "
                + "so an ID costs four of them. A backup that has forwarded a request is updated last. Compare with "
                + "the multicast, which has the same clients.",
            recording => CallAllServers(StartIdServers(recording, OrderingProtocol.Primary))
        ),
        new(
            "primary-crash",
            "Primary: a crash leaves a gap",
            "The primary assigns ID 2 to B, and crashes while its updates are on their way. Both backups store 2, but "
                + "B gets no response. Server 2 takes over, and cannot recognize B's retry, so it assigns 3. No client "
                + "ever gets 2.",
            recording =>
            {
                var script = StartIdServers(recording, OrderingProtocol.Primary);
                script.Call("A", 1, new GetIdRequest());
                script.Send("B", 1, new GetIdRequest());
                script.Crash(script.WaitForState("last ID 2"));
                script.WaitForState($"{Role.Primary}");
                script.Wait(20);
                script.Call("B", 2, new GetIdRequest());
            }
        ),
        new(
            "multicast",
            "Lamport's multicast: three clients call three servers",
            "No server is in charge. Each queues the requests by (time, sender), and delivers the first one once all "
                + "servers have acknowledged it. Every receiver must therefore send its acknowledgment to every other "
                + "server. With N servers, an ID costs N × (N − 1) messages, while the primary needs 2 × (N − 1).",
            recording => CallAllServers(StartIdServers(recording, OrderingProtocol.Multicast))
        ),
        new(
            "multicast-crash",
            "Lamport's multicast: one crash stops all servers",
            "Server 3 crashes before it has acknowledged A's request, so the other servers cannot deliver it. They "
                + "start a new epoch, and skip ID 1, because server 3 might have delivered it. A waits until "
                + "server 3 has returned and joined that epoch.",
            recording =>
            {
                var script = StartIdServers(recording, OrderingProtocol.Multicast);
                script.Send("A", 1, new GetIdRequest());
                script.WaitForState("clock 1");
                script.Crash(3, downMilliseconds: 300);
                script.Wait(1000);
            }
        ),
        new(
            "files",
            "Bully and Zab: an election and a change",
            "All histories are empty, so the server with the highest number wins the election. Its followers accept a "
                + "new epoch, and adopt its history. A change then goes to the leader, which proposes it, and commits "
                + "it once a quorum has logged it.",
            recording =>
            {
                var script = StartFileServers(recording);
                script.Wait(200);
                script.Call("A", 0, new ClientRequest(CreateFile));
                script.Wait(20);
            }
        ),
        new(
            "files-crash",
            "Bully and Zab: the leader crashes",
            "The leader, server 2, crashes. The other histories are equally recent, so server 1 wins by its number. It "
                + "starts a new epoch and synchronizes server 0 before it proposes anything. Two of the three servers "
                + "are a quorum, so B's change commits.",
            recording =>
            {
                var script = StartFileServers(recording);
                script.Call("A", 0, new ClientRequest(CreateFile));
                script.EndSetup();
                script.Crash(2);
                script.Wait(100);
                script.Call("B", 0, new ClientRequest(new FileCommand("append", "a.txt", "hi")));
            }
        ),
        new(
            "raft",
            "Raft: the first election",
            "Each follower has a random timeout. The first whose timer expires starts term 1 and requests votes. One "
                + "vote besides its own is a majority. Its heartbeats, AppendEntries, then reset the other timers.",
            recording =>
            {
                var script = StartRaft(recording);
                script.WaitForState($"{RaftState.Leader}");
                script.Wait(120);
                script.Call("A", 0, new GetLeader());
            }
        ),
        new(
            "raft-crash",
            "Raft: the leader crashes",
            "The followers notice the crash only because the heartbeats end. The first whose timer expires wins "
                + "term 2. The old leader restarts in term 0, and learns the new term from a heartbeat.",
            recording =>
            {
                var script = StartRaft(recording);
                var leader = script.WaitForState($"{RaftState.Leader}");
                script.EndSetup();
                script.Crash(leader, downMilliseconds: 500);
                script.Wait(600);
                script.Call("A", leader, new GetLeader());
            }
        ),
        new(
            "chord",
            "Chord: saving and finding a key",
            "The key Kazan has the ID 22, so node 24 owns it. A lookup starts at the client's node, and jumps to the "
                + "farthest finger that does not pass 22. That is node 16, whose successor is the owner. The owner "
                + "copies the key to node 25 before it responds. It also contacts that node for a read.",
            recording =>
            {
                var script = StartChord(recording);
                script.EndSetup();
                script.Call("A", 2, SaveKazan);
                script.Call("B", 31, GetKazan);
            }
        ),
        new(
            "chord-crash",
            "Chord: the owner of a key crashes",
            "Node 24, which owns the key Kazan, crashes. The registry proposes a ring without it, and node 25 copies "
                + "its replica to node 26. It repeats the copy, because node 26 did not have the proposal yet. "
                + "Show all heartbeats to see it arrive. The nodes then update their fingers, and node 25 has the key.",
            recording =>
            {
                var script = StartChord(recording);
                script.Call("A", 2, SaveKazan);
                script.EndSetup();
                script.Crash(24);
                script.WaitForState("ring of 5");
                script.Wait(20);
                script.Call("B", 31, GetKazan);
            }
        ),
    ];

    public Recording Record()
    {
        var recording = new Recording();
        Play(recording);
        return recording;
    }

    private static Script<SequencerMessage> StartSequencer(Recording recording)
    {
        int[] servers = [1, 2, 3];
        recording.NameProcess(0, "Sequencer");
        var script = new Script<SequencerMessage>(recording, [.. servers, 0], (number, records) =>
            number == 0 ? new SequencerNode(servers, records) : new DeliveryServerNode(records)
        );
        script.StartNodes();
        script.EndSetup();
        return script;
    }

    private static Script<IdMessage> StartIdServers(Recording recording, OrderingProtocol protocol)
    {
        var incarnation = 0;
        var script = new Script<IdMessage>(recording, [1, 2, 3], (number, records) =>
        {
            IdServerNodeSettings settings = new(number, 3, IdServerNodeSettings.DefaultFailureTimeout, ++incarnation);
            return IdServerNodeFactory.Create(protocol, settings, PersistedServerState.DecodeLatest(records));
        });
        script.StartNodes();
        script.EndSetup();
        return script;
    }

    /// <summary>
    /// Plays the first test of document 2. The first client is alone, so that its messages stand out.
    /// </summary>
    private static void CallAllServers(Script<IdMessage> script)
    {
        script.Call("A", 2, new GetIdRequest());
        script.Wait(10);
        script.Send("B", 1, new GetIdRequest());
        script.Send("C", 3, new GetIdRequest());
        script.Wait(50);
    }

    private static Script<FilesMessage> StartFileServers(Recording recording)
    {
        int[] servers = [0, 1, 2];
        var script = new Script<FilesMessage>(recording, servers, (number, records) =>
            new FilesNode(new FilesNodeOptions(number, servers, RequestAndSessionIdSeed: 1000 * (number + 1)), records)
        );
        script.Cluster.HealAndRunWithoutFaults(TimeSpan.Zero);
        return script;
    }

    private static Script<RaftMessage> StartRaft(Recording recording)
    {
        int[] servers = [0, 1, 2];
        var timeouts = new SeededRandom(1);
        var script = new Script<RaftMessage>(recording, servers, (id, _) => new RaftNode(id, servers, timeouts));
        script.StartNodes();
        return script;
    }

    /// <summary>
    /// Builds the document's ring. The nodes join in the order that gives each its own number as its ID.
    /// </summary>
    private static Script<ChordMessage> StartChord(Recording recording)
    {
        int[] nodes = [24, 26, 2, 16, 31, 25];
        recording.NameProcess(0, "Registry");
        Array.ForEach(nodes, id => recording.NameProcess(id, $"Node {id}"));
        var script = new Script<ChordMessage>(recording, [0, .. nodes], (number, _) =>
            number == 0
                ? new Registry(View.CreateEmpty(1, bits: 5), incarnation: 1, Registry.DefaultFailureTimeout)
                : new ChordNode(Address.ForNode(number), incarnation: 1000 * number, Address.ForNode(0))
        );
        script.StartNodes(millisecondsApart: 1000);
        return script;
    }
}
