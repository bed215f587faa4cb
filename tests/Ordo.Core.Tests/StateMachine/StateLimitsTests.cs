namespace Ordo.StateMachine.Tests;

public sealed class StateLimitsTests
{
    [Fact]
    public void Sequence_limit_rejects_new_sequences_but_not_existing_ones()
    {
        var driver = new StateMachineDriver(new StateLimits { MaxSequences = 2 });
        driver.NextIds("a");
        driver.NextIds("b");

        Assert.Equal(QuotaResource.Sequences, driver.NextIds("c").ExhaustedResource);
        Assert.Equal(QuotaResource.Sequences, driver.Apply(new CreateSequenceCommand("c")).ExhaustedResource);
        Assert.Equal(CommandStatus.Ok, driver.NextIds("a").Status);
        driver.Apply(new DeleteSequenceCommand("b"));
        Assert.Equal(CommandStatus.Ok, driver.NextIds("c").Status);
    }

    [Fact]
    public void Stored_response_limit_is_shared_and_freed_by_acknowledgments()
    {
        var driver = new StateMachineDriver(
            new StateLimits { MaxStoredResponses = 3, GuaranteedSessionBytesPerUser = 0 }
        );
        var greedy = driver.OpenSession();
        var modest = driver.OpenSession();
        SendRequest(greedy, 1, 1);
        SendRequest(greedy, 2, 1);
        SendRequest(modest, 1, 1);

        Assert.Equal(QuotaResource.Responses, SendRequest(greedy, 3, 1).ExhaustedResource);
        Assert.Equal(3, driver.GetSequence().LastId);
        Assert.Equal(CommandStatus.Ok, SendRequest(modest, 2, 2).Status);
        Assert.Equal(CommandStatus.Ok, SendRequest(greedy, 3, 3).Status);
        Assert.True(SendRequest(greedy, 3, 3).IsReplayed);

        CommandResult SendRequest(ulong id, ulong number, ulong lowestPending) =>
            driver.Apply(new NextIdsCommand("a"), new SessionRequestId(id, number, lowestPending));
    }

    [Fact]
    public void Issuing_an_ID_allocates_only_its_payload_and_its_event()
    {
        var driver = new StateMachineDriver();
        var commands = Enumerable
            .Range(1, 2000)
            .Select(number =>
                driver.EncodeCommand(
                    new Origin(new Primitives.MemberId(1), 1, (ulong)number),
                    new NextIdsCommand("invoices")
                )
            )
            .ToArray();
        foreach (var command in commands.AsSpan(0, 1000))
        {
            driver.State.Apply(command);
        }

        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        foreach (var command in commands.AsSpan(1000))
        {
            driver.State.Apply(command);
        }

        // Each of the 1,000 requests may allocate two objects with 96 bytes in total. One more object per request would
        // add at least 24,000 bytes, which exceeds the tolerance of 8,000.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocatedBefore, 0, 96_000 + 8_000);
        Assert.Equal(2000, driver.GetSequence("invoices").LastId);
    }
}
