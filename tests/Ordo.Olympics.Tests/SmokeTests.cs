namespace Ordo.Olympics.Tests;

/// <summary>Starts the whole system with <c>ordo olympics up</c> and uses it once.</summary>
public sealed class SmokeTests(OneCommand games) : IClassFixture<OneCommand>
{
    [Fact]
    public async Task A_score_that_is_set_at_one_front_end_is_read_at_the_other()
    {
        var written = await games.AskAsync(frontEnd: 0, $"setScore/Stone%20Curling/3/7/{RunningGames.Secret}");
        Assert.Equal("""{"response":"success"}""", written?.ToJsonString());

        await Until.TrueAsync("the other front end has the score", async () =>
        {
            var read = await games.AskAsync(frontEnd: 1, "getScore/Stone%20Curling");
            return read?["scores"]?.ToJsonString() == """{"Gaul":7,"Rome":3}""";
        });
    }
}
