using Ordo.Classics.Core;
using Ordo.Primitives;

namespace Ordo.Classics.Tests;

/// <summary>Injects a bug into a correct node from outside, to show that a checker catches it.</summary>
internal sealed class BuggyNode<TMessage>(INode<TMessage> node) : INode<TMessage>
{
    /// <summary>Returns what is sent instead of a message. It also gets the original effects of the step.</summary>
    public Func<TMessage, Effects<TMessage>, TMessage[]> RewriteMessage { get; init; } = (message, _) => [message];

    /// <summary>Adds effects after the node has handled a message. These effects are not rewritten.</summary>
    public Action<Address, TMessage, Effects<TMessage>>? AfterReceive { get; init; }

    public bool DropsJournalRecords { get; init; }

    public bool IgnoresTimeouts { get; init; }

    public Instant NextTickAt => IgnoresTimeouts ? Instant.DistantFuture : node.NextTickAt;

    public void Start(Instant now, Effects<TMessage> effects) => Step(effects, step => node.Start(now, step));

    public void Receive(Address from, TMessage message, Instant now, Effects<TMessage> effects)
    {
        Step(effects, step => node.Receive(from, message, now, step));
        AfterReceive?.Invoke(from, message, effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<TMessage> effects) =>
        Step(effects, step => node.OnDisconnected(peer, now, step));

    public void Tick(Instant now, Effects<TMessage> effects) => Step(effects, step => node.Tick(now, step));

    private void Step(Effects<TMessage> effects, Action<Effects<TMessage>> applyInput)
    {
        var step = new Effects<TMessage>();
        applyInput(step);
        if (!DropsJournalRecords)
        {
            CopyRecords(step, effects);
        }

        foreach (var line in step.ConsoleLines)
        {
            effects.Print(line);
        }

        foreach (var (to, message) in step.OutgoingMessages)
        {
            foreach (var replacement in RewriteMessage(message, step))
            {
                effects.Send(to, replacement);
            }
        }
    }

    private static void CopyRecords(Effects<TMessage> source, Effects<TMessage> target)
    {
        if (source.ReplacesEarlierRecords)
        {
            target.PersistSnapshot();
        }

        foreach (var record in source.RecordsToPersist)
        {
            target.Persist(record);
        }
    }
}
