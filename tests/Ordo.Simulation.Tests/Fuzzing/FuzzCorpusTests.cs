using Ordo.Fuzzer;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Fuzzing;

/// <summary>Replays the inputs of the fuzzer, which needs neither AFL++ nor instrumented code.</summary>
public sealed class FuzzCorpusTests
{
    public static TheoryData<string> TargetNames => [.. TargetDefinition.All.Select(target => target.Name)];

    [Theory]
    [MemberData(nameof(TargetNames))]
    [Tier(TestTier.Integration)]
    public void Every_seed_is_well_formed(string name)
    {
        using var target = TargetDefinition.Get(name).Create();
        var seeds = target.CreateSeeds().ToList();

        Assert.NotEmpty(seeds);
        Assert.All(seeds, seed => Assert.True(target.Run(seed)));
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [MemberData(nameof(TargetNames))]
    public void No_input_of_the_corpus_fails(string name)
    {
        using var target = TargetDefinition.Get(name).Create();
        var inputs = new CorpusFile(Repository.GetFullPath("."), name).Read();

        Assert.All(inputs, input => target.Run(input));
        Assert.True(inputs.Exists(target.Run), $"The corpus is outdated. Run ./test fuzz {name} --save-corpus.");
    }

    [Theory]
    [InlineData("command")]
    [InlineData("state-machine")]
    public void Seeds_contain_every_kind_of_command(string name)
    {
        using var target = TargetDefinition.Get(name).Create();
        var kinds = target
            .CreateSeeds()
            .SelectMany(FuzzInput.Split)
            .Select(bytes => CommandCodec.TryRead(bytes, out var entry) ? entry.Command.GetDefinition() : null);

        var missing = OrdoModules.Default.Commands.Except(kinds).Select(definition => definition!.Kind).ToList();

        Assert.True(
            missing.Count == 0,
            $"No seed has the command kinds {string.Join(", ", missing)}. Extend SampleLog."
        );
    }

    [Theory(Timeout = OrdoTestFramework.LongTimeoutMs)]
    [Part(TestPart.Fuzzing)]
    [MemberData(nameof(TargetNames))]
    public void No_single_change_to_a_seed_fails(string name)
    {
        const int SampleSize = 20_000;
        using var target = TargetDefinition.Get(name).Create();
        var inputs = target.CreateSeeds().ToList().SelectMany(FuzzInput.GetNeighbors);
        var inputCount = inputs.Count();
        var random = new Random(TestSeed.Get());
        foreach (var input in inputs.Where(_ => random.Next(inputCount) < SampleSize))
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            if (target.FindFailure(input) is { } failure)
            {
                Assert.Fail($"This input, in base64, fails: {Convert.ToBase64String(input)}\n{failure}");
            }
        }
    }
}
