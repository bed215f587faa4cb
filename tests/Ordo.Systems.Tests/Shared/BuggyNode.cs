using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Shared;

/// <summary>Injects a bug into a correct node from outside, to show that a checker catches it.</summary>
internal sealed class BuggyNode<TMessage>(INode<TMessage> node) : INode<TMessage>
{
    /// <summary>
    /// Replaces each outgoing message. The function receives the message and the unmodified effects of the node's
    /// current step. It returns the messages to send instead.
    /// </summary>
    public Func<TMessage, Effects<TMessage>, TMessage[]> MessageRewriter { get; init; } = (message, _) => [message];

    /// <summary>Adds effects after the node has handled a message. These effects are not rewritten.</summary>
    public Action<Address, TMessage, Effects<TMessage>>? AfterReceiveHook { get; init; }

    public bool DropsJournalRecords { get; init; }

    public bool SuppressesTimerTicks { get; init; }

    public Instant NextTickAt => SuppressesTimerTicks ? Instant.DistantFuture : node.NextTickAt;

    public void Start(Instant now, Effects<TMessage> effects) =>
        StepWithInjectedBugs(effects, step => node.Start(now, step));

    public void Receive(Address from, TMessage message, Instant now, Effects<TMessage> effects)
    {
        StepWithInjectedBugs(effects, step => node.Receive(from, message, now, step));
        AfterReceiveHook?.Invoke(from, message, effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<TMessage> effects) =>
        StepWithInjectedBugs(effects, step => node.OnDisconnected(peer, now, step));

    public void Tick(Instant now, Effects<TMessage> effects) =>
        StepWithInjectedBugs(effects, step => node.Tick(now, step));

    private void StepWithInjectedBugs(Effects<TMessage> effects, Action<Effects<TMessage>> applyInput)
    {
        var step = new Effects<TMessage>();
        applyInput(step);
        if (!DropsJournalRecords)
        {
            CopyJournalRecords(step, effects);
        }

        foreach (var line in step.ConsoleLines)
        {
            effects.Print(line);
        }

        foreach (var (to, message) in step.OutgoingMessages)
        {
            foreach (var replacement in MessageRewriter(message, step))
            {
                effects.Send(to, replacement);
            }
        }
    }

    private static void CopyJournalRecords(Effects<TMessage> source, Effects<TMessage> target)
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
