namespace Ordo.Olympics.Tests;

/// <summary>Starts the whole system with <c>ordo olympics up</c> and uses it once.</summary>
[Kind(TestKind.RealTime)]
public sealed class SmokeTests(OlympicsUpCommandFixture olympics) : IClassFixture<OlympicsUpCommandFixture>
{
    [Fact]
    public async Task Score_set_at_one_front_end_is_readable_at_the_other()
    {
        var written = await olympics.CallFrontEndAsync(
            frontEnd: 0,
            $"setScore/Stone%20Curling/3/7/{OlympicsClusterFixture.ScoreUpdateSecret}"
        );
        Assert.Equal("""{"response":"success"}""", written?.ToJsonString());

        await Eventually.TrueAsync("the other front end has the score", async () =>
        {
            var read = await olympics.CallFrontEndAsync(frontEnd: 1, "getScore/Stone%20Curling");
            return read?["scores"]?.ToJsonString() == """{"Gaul":7,"Rome":3}""";
        });
    }
}
