using System.Text.Json;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Lab;

/// <summary>The tours of the lab tell what happens.</summary>
public sealed class TourTests
{
    private static readonly JsonDocument Tours = JsonDocument.Parse(
        File.ReadAllBytes(Path.Combine(Repository.Root, "tools/Ordo.Lab/wwwroot/tours.json"))
    );

    public static TheoryData<string> Names =>
        [.. Tours.RootElement.EnumerateArray().Select(tour => tour.GetProperty("name").GetString()!)];

    [Theory]
    [MemberData(nameof(Names))]
    public void At_each_step_members_are_what_the_tour_says(string name)
    {
        var tour = Tours.RootElement.EnumerateArray().Single(tour => tour.GetProperty("name").GetString() == name);
        var faults = tour.GetProperty("do")
            .GetString()!
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(fault => fault.Split('@'));
        var experiment = new Experiment(
            tour.GetProperty("seed").GetUInt64(),
            tour.GetProperty("members").GetInt32(),
            [.. faults.Select(fault => new ManualFault(At(double.Parse(fault[1])), fault[0]))]
        );
        foreach (var step in tour.GetProperty("steps").EnumerateArray())
        {
            experiment.RunUntil(At(step.GetProperty("at").GetDouble()));
            Assert.True(
                step.TryGetProperty("lamp", out _)
                    || step.GetProperty("roles").GetString() == string.Join(' ', experiment.World.Hosts.Select(RoleOf)),
                $"{step}: {string.Join(' ', experiment.World.Hosts.Select(RoleOf))}"
            );
            Assert.True(
                !step.TryGetProperty("right", out var right)
                    || right.GetInt32() < step.GetProperty("answers").GetArrayLength()
            );
        }

        Assert.Null(experiment.Broken); // A promise that a machine breaks on purpose is broken by its defect alone.
    }

    [Fact]
    public void Who_is_far_behind_gets_a_snapshot()
    {
        var experiment = new Experiment(3, 3, new ManualFault(At(2), "kill-1"), new ManualFault(At(8), "start-1"));
        experiment.RunUntil(At(8.9));
        Assert.Equal(1, experiment.World.Counters.SnapshotsInstalled);
    }

    [Fact]
    public void A_client_gets_its_id_from_another_member_than_it_asked_first()
    {
        var experiment = new Experiment(293, 3, new ManualFault(At(2), "kill-3"));
        var told = new List<string>();
        experiment.World.Watch.OnEnded = (attempt, ending, result) =>
        {
            if (attempt.Command is NextCommand { Name: "orders", Key: "5-4" })
            {
                told.Add(
                    $"{attempt.Target.Id}: {(ending == Ending.Answered ? $"{result.First}, again: {result.Repeated}" : ending)}"
                );
            }
        };
        experiment.RunUntil(At(2.2));
        Assert.Equal(["3: Unknown", "2: 14, again: True"], told);
    }

    private static Instant At(double seconds) => new((long)Math.Round(seconds * 1e6));

    private static string RoleOf(Host host) =>
        host.Process is null ? "down"
        : host.Process.IsPaused ? "frozen"
        : host.Serving!.Member!.Order.Role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Follower => "follower",
            _ => "candidate",
        };
}
