using Ordo.Primitives;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.Diagrams;

/// <summary>
/// Plays the clients and the crashes of an example. The nodes and the simulated network decide everything else.
/// </summary>
internal sealed class Script<TMessage>(
    Recording recording,
    int[] nodeNumbers,
    Func<int, IReadOnlyList<byte[]>, INode<TMessage>> createNode
)
    where TMessage : notnull
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMicroseconds(20);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>The seed of the network delays, and of whether the peers notice a crash at once.</summary>
    private const ulong Seed = 1;

    public SimulatedCluster<TMessage> Cluster { get; } =
        new(new SeededRandom(Seed), nodeNumbers, createNode, NetworkChannelKind.Fifo, recording);

    /// <summary>Starts the nodes one after another, and runs for the given time after each.</summary>
    public void StartNodes(double millisecondsApart = 0)
    {
        foreach (var number in nodeNumbers)
        {
            Cluster.StartNode(number);
            Wait(millisecondsApart);
        }
    }

    /// <summary>Lets the cluster settle, and starts the diagram afterward.</summary>
    public void EndSetup()
    {
        Wait(2010);
        recording.EndSetup();
    }

    public void Wait(double milliseconds) => Cluster.RunFor(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>Sends a request without waiting for the response.</summary>
    public void Send(string client, int node, TMessage request) => Cluster.SendRequest(node, request, _ => { }, client);

    /// <summary>Sends a request, and runs until the response has arrived.</summary>
    public void Call(string client, int node, TMessage request)
    {
        var hasResponse = false;
        Cluster.SendRequest(node, request, _ => hasResponse = true, client);
        RunUntil($"the response to {client}", () => hasResponse);
    }

    /// <summary>Runs until some node has an item in its state, such as "last ID 2", and returns that node.</summary>
    public int WaitForState(string item)
    {
        RunUntil($"the state '{item}'", () => nodeNumbers.Any(HasItem));
        return nodeNumbers.First(HasItem);

        bool HasItem(int number) => Cluster.GetNode(number)?.DescribeState().Contains(item) == true;
    }

    public void Crash(int node, double downMilliseconds = 60_000) =>
        Cluster.RestartNode(node, TimeSpan.FromMilliseconds(downMilliseconds), losesDisk: false);

    private void RunUntil(string description, Func<bool> condition)
    {
        var deadline = Cluster.Now + MaxWait;
        while (!condition())
        {
            if (Cluster.Now >= deadline)
            {
                throw new InvariantViolationException(
                    "Progress",
                    $"The example timed out while waiting for {description}."
                );
            }

            Cluster.RunFor(PollInterval);
        }
    }
}
