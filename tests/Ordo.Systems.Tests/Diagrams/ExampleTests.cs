using Ordo.Systems.Simulator.Diagrams;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Tests.Diagrams;

/// <summary>Checks that the examples show what their explanations say.</summary>
public sealed class ExampleTests
{
    [Theory]
    [InlineData("sequencer", "A gets ID 1", "B gets ID 2", "C gets ID 3")]
    [InlineData("sequencer-crash", "A gets ID 1", "B retries", "lost: Request", "B gets ID 3")]
    [InlineData("primary", "UpdateId 1, committed", "A gets ID 1")]
    [InlineData("primary-crash", "A gets ID 1", "crashes", "UpdateId 2", "UpdateId 2", "B retries", "B gets ID 3")]
    [InlineData("multicast", "A gets ID 1")]
    [InlineData("multicast-crash", "JoinEpoch 2", "starts", "A gets ID 2")]
    [InlineData("files", "Coordinator", "NewEpoch 1", "A gets CREATED FILE 'a.txt'")]
    [InlineData("files-crash", "crashes", "NewEpoch 2", "B gets WROTE 'hi' TO FILE 'a.txt'")]
    [InlineData("raft", "RequestVote term 1", "A gets leader 1")]
    [InlineData("raft-crash", "crashes", "RequestVote term 2", "starts", "A gets leader 2")]
    [InlineData("chord", "OwnerFound 24", "A gets Success", "OwnerFound 24", "B gets 'a city'")]
    [InlineData("chord-crash", "crashes", "Copy", "Copy", "Copied", "OwnerFound 25", "B gets 'a city'")]
    public void Example_has_these_steps_in_this_order(string name, params string[] expected)
    {
        var recording = Example.All.Single(example => example.Name == name).Record();

        var missing = new Queue<string>(expected);
        foreach (var step in recording.Steps.Skip(recording.FirstShownStep))
        {
            if (missing.TryPeek(out var next) && step.Text == next)
            {
                missing.Dequeue();
            }
        }

        Assert.Empty(missing);
    }

    [Fact]
    public void Recording_of_a_failed_seed_ends_with_the_failure()
    {
        var recording = new Recording();
        var scenario = new Scenario("failing", (seed, steps) =>
        {
            Scenario.All[0].Run(seed, steps);
            throw new InvariantViolationException("Progress", "No response.");
        });

        Assert.Equal("Progress: No response.", scenario.FindFailure(seed: 1, recording));
        Assert.EndsWith("Progress: No response.", recording.Steps[^1].Text, StringComparison.Ordinal);
    }
}
