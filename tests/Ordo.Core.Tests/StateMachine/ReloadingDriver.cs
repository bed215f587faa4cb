namespace Ordo.StateMachine.Tests;

/// <summary>
/// Applies commands, and reloads the state from a snapshot after each one. Checks that a rejection changes nothing.
/// </summary>
internal sealed class ReloadingDriver
{
    private StateMachineDriver _driver = new();

    public OrdoState State => _driver.State;

    public void SetWallClock(long unixMs) => _driver.WallClockMs = unixMs;

    public CommandResult Apply(Command command)
    {
        var hash = State.ComputeHashExcludingApplyProgress();
        _driver.ClusterTimeMs++;
        var result = _driver.Apply(command);
        if (result.Status != CommandStatus.Ok)
        {
            Assert.Equal(hash, State.ComputeHashExcludingApplyProgress());
        }

        Reload();
        return result;
    }

    public ResultPayload? Require(Command command, CommandStatus status = CommandStatus.Ok)
    {
        var result = Apply(command);
        Assert.Equal(status, result.Status);
        return result.Payload;
    }

    /// <summary>Requests a number. Returns its text, or the name of the status if the request is rejected.</summary>
    public string Next(string name, DateOnly? date = null, string? key = null, string series = "")
    {
        var result = Apply(
            date is null
                ? new NextIdsCommand(name, IdempotencyKey: key)
                : new IssueNumbersCommand(name, date.Value, IdempotencyKey: key, Series: series)
        );
        return result.Status == CommandStatus.Ok
            ? result.Ids.Template?.Format(result.Ids.FirstId) ?? $"{result.Ids.FirstId}"
            : $"{result.Status}";
    }

    public void BackUpAndRestore()
    {
        State.PrepareForRestoredCluster([1, 2, 3], 1_800_000_000_000);
        Reload();
    }

    private void Reload()
    {
        var suspendedCount = State.Sequences.SuspendedCount;
        _driver = _driver.Restart();
        Assert.Equal(suspendedCount, State.Sequences.SuspendedCount);
    }
}

/// <summary>Creates the commands that resume a sequence.</summary>
internal static class Resume
{
    public static ResumeSequenceCommand After(string name, params string[] numbers) =>
        new(name, new ResumeEvidence.UsedNumbers(numbers));

    public static ResumeSequenceCommand EarlierBatch(string name, params string[] numbers) =>
        new(name, new ResumeEvidence.UsedNumbers(numbers, HasMore: true));

    public static ResumeSequenceCommand Unused(string name) => new(name, new ResumeEvidence.NoNumbers());

    public static ResumeSequenceCommand Omitted(string name, long? skip = null) =>
        new(name, new ResumeEvidence.Omitted(skip));
}
