using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>Creates commands for whatever a state contains. List all of them before you apply the first.</summary>
internal static class StateExercises
{
    private const long TtlMs = 5000;

    /// <summary>Returns commands that change every resource except consumers. Some of them may be invalid.</summary>
    public static IEnumerable<Command> UseResources(IStateView state)
    {
        yield return new CreateSessionCommand();
        yield return new CreateLeaseCommand(TtlMs);
        foreach (var sequence in state.Sequences.List("", int.MaxValue))
        {
            yield return new ResumeSequenceCommand(sequence.Name, new ResumeEvidence.Omitted(SkipCount: 1));
            yield return new NextIdsCommand(sequence.Name, IdempotencyKey: "key");
            yield return new ExpireSequenceKeysCommand(sequence.Name);
            foreach (var command in UseRegister(state, sequence.Name))
            {
                yield return command;
            }
        }

        yield return new SweepLocksCommand();
        foreach (var topic in state.Topics.List("", int.MaxValue))
        {
            // A trim reads the oldest remaining message, and only the new one is in the history.
            yield return new PublishCommand(topic.Name, [new MessageContent(new byte[1])]);
            yield return new TrimTopicCommand(topic.Name, topic.LastOffset + 1);
        }

        foreach (var path in ListChildrenFirst(state.Tree, TreePath.Root))
        {
            _ = new TreeAccess(null, AclIdentity.Anyone).GetVisibleAcl(state.Tree.Find(path)!);
            yield return new UpdateTreeCommand([new SetNodeData(path, [1])], AclIdentity.Anyone);
            yield return AsSuperUser(new CreateNode(Combine(path, "n"), [], IsSequential: true));
        }
    }

    public static IEnumerable<Command> UseConsumers(IStateView state)
    {
        foreach (var consumer in state.Consumers.EnumerateAll())
        {
            var (topic, name) = (consumer.TopicName, consumer.Name);
            if (state.Consumers.Fetch(topic, name)!.SelectDeliveries(limit: 1).AckId is { } ackId)
            {
                yield return new DeadLetterCommand(topic, name, ackId, consumer.Attempts, "dead");
            }

            yield return new ReplayDeadLettersCommand(topic, name);
        }
    }

    public static IEnumerable<Command> RemoveNodesAndLeases(IStateView state) =>
        [
            .. ListChildrenFirst(state.Tree, TreePath.Root)
                .Where(path => !state.Tree.Find(path)!.IsBuiltIn)
                .Select(path => AsSuperUser(new DeleteNode(path))),
            .. state.Leases.EnumerateAfter(0).Select(lease => new ExpireLeaseCommand(lease.Id, lease.RenewalPosition)),
        ];

    public static UpdateTreeCommand AsSuperUser(TreeOperation operation) =>
        new([operation], AclIdentity.Anyone with { IsSuperUser = true });

    private static IEnumerable<Command> UseRegister(IStateView state, string name)
    {
        if (state.Registers.DescribeRegister(name) is not { } register)
        {
            yield break;
        }

        // A snapshot has no history, so these commands avoid the existing entries.
        var date = new DateOnly(2026, 5, 1);
        foreach (var period in register.Periods)
        {
            yield return new IssueNumbersCommand(name, date, Count: 2, IdempotencyKey: "key", period.Series);
            yield return new IssueNumbersCommand(name, date) { Series = period.Series };
            yield return new AdvanceSequenceCommand(name, period.LastFormattedNumber + "0");
        }

        yield return new ChangeFormatCommand(name, $"Z/{register.Formats[^1].Format}");
        foreach (var period in register.Periods)
        {
            yield return new ClosePeriodCommand(name, period.Name);
            yield return new ClosePeriodsCommand(name, period.Name);
            yield return new TrimRegisterCommand(name, period.Name);
        }
    }

    private static List<string> ListChildrenFirst(TreeVersion tree, string path)
    {
        var children = tree.EnumerateChildren(path).ToList();
        Check(children.Count == tree.Find(path)!.Stat.ChildCount, "A node reports a wrong number of children.");
        return [.. children.SelectMany(child => ListChildrenFirst(tree, Combine(path, child))), path];
    }

    private static string Combine(string path, string child) => $"{path.TrimEnd('/')}/{child}";
}
