namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>What happens to a request when a worker dies after it has received it.</summary>
[Tier(TestTier.Integration)]
public sealed class WorkerCrashTests
{
    [Fact]
    public async Task A_request_is_lost_with_its_only_worker_and_later_requests_are_answered()
    {
        await using var room = new Room();
        await room.StartBrokerAsync();
        var client = room.Start("client");
        await Room.RepeatAsync(client, "here", "here");
        await CrashWorkerWithRequestAsync(room, client, "isprime 7");

        room.Start("primer");
        await Room.RepeatAsync(client, "isprime 11", "11 is prime");

        Assert.DoesNotContain("7 is prime", client.Output);
    }

    [Fact]
    public async Task A_second_worker_answers_a_request_with_which_the_first_one_died()
    {
        await using var room = new Room();
        await room.StartBrokerAsync();
        var client = room.Start("client");
        room.Start("primer");
        await Room.RepeatAsync(client, "isprime 11", "11 is prime");

        await CrashWorkerWithRequestAsync(room, client, "isprime 7");

        await client.LineAsync(line => line == "7 is prime");
    }

    /// <summary>Starts a worker that never answers, and kills it once it has received the request.</summary>
    private static async Task CrashWorkerWithRequestAsync(Room room, RunningProgram client, string request)
    {
        var worker = room.StartPython("stuck");
        await Room.RepeatAsync(client, "isprime 2", "received isprime 2", shownBy: worker);
        await Room.AskAsync(client, request, $"received {request}", shownBy: worker);
        await worker.KillAsync();
    }
}
