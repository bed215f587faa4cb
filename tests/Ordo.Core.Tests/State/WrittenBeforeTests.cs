using Ordo.Machine;

namespace Ordo.State.Tests;

/// <summary>
/// A log and an image that the program wrote when commands had their first form and images format version 2, with the
/// hashes it had then. What is in logs and snapshots of users means the same for ever: members replay it from different
/// points and must hold the same state.
/// </summary>
public sealed class WrittenBeforeTests
{
    /// <summary>How many commands the image covers.</summary>
    private const int Covered = 637;

    private const string HashOfImage = "d4445b4711f67951-32bd6da26a36c3ed";
    private const string HashAtEnd = "36759ab0425a0ecb-1f45bff6d881a897";

    private static readonly byte[] Image = Written("image-2.bin");

    [Fact]
    public void A_log_gives_the_state_that_it_gave_then()
    {
        var state = new OrdoState(Traffic.Limits);
        var commands = Commands();
        Apply(state, commands.Take(Covered));
        Assert.Equal(HashOfImage, state.Hash.ToString());
        Apply(state, commands.Skip(Covered));
        Assert.Equal(HashAtEnd, state.Hash.ToString());
    }

    [Fact]
    public void An_image_is_read_and_goes_on_to_the_same_state()
    {
        var state = Images.Load(Image, Traffic.Limits);
        Assert.Equal(HashOfImage, state.Hash.ToString());
        Apply(state, Commands().Skip(Covered));
        Assert.Equal(HashAtEnd, state.Hash.ToString());
        Assert.Equal(state.Hash, Images.Load(state.Image(), Traffic.Limits).Hash);
    }

    [Fact]
    public void A_request_that_was_asked_then_and_is_sent_again_today_is_the_same_request()
    {
        var driver = new Driver();
        var session = new SessionPlace(driver.OpenSession(), 1, 1);
        var next = new NextCommand("a", Key: "k");
        var first = driver
            .State.Apply(FirstForm(driver.Encode(new Origin(new MemberId(2), 1, 1), next, session)))
            .Result;

        Assert.Equal(driver.TimeMs + Driver.Day, first.KeyExpiresMs);
        Assert.Equal(first with { Repeated = true }, driver.Apply(next, session));
        Assert.Equal(first with { KeyRepeated = true }, driver.Apply(next));
    }

    [Fact]
    public void A_removal_of_then_leaves_no_trace()
    {
        var driver = new Driver();
        driver.Next();
        driver.State.Apply(FirstForm(driver.Encode(new Origin(new MemberId(2), 1, 1), new RemoveSequenceCommand("a"))));
        Assert.Equal(1, driver.Next().First);
    }

    [Fact]
    public void Another_time_leaves_a_command_in_its_form()
    {
        var today = new Driver().Encode(new Origin(new MemberId(2), 1, 1), new NextCommand("a", Key: "k"));
        Assert.Equal(today, CommandCodec.WithTime(today, new Driver().TimeMs));
        var first = FirstForm([.. today]);
        Assert.Equal(first, CommandCodec.WithTime(first, new Driver().TimeMs));
        Assert.NotEqual(today, first);
    }

    /// <summary>A command of today in its first form: only the flags behind the origin and the time differ.</summary>
    private static byte[] FirstForm(byte[] command)
    {
        var reader = new ByteReader(command);
        for (var number = 0; number < 4; number++)
        {
            reader.Var();
        }

        command[reader.Position] &= 1;
        return command;
    }

    private static void Apply(OrdoState state, IEnumerable<byte[]> commands)
    {
        foreach (var command in commands)
        {
            state.Apply(command);
        }
    }

    private static List<byte[]> Commands()
    {
        var commands = new List<byte[]>();
        var log = new ByteReader(Written("commands-1.bin"));
        while (log.Remaining > 0)
        {
            commands.Add(log.Blob().ToArray());
        }

        return commands;
    }

    private static byte[] Written(string name) =>
        File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Written", name));
}
