using Ordo.Fuzzer;

namespace Ordo.Simulation.Tests.Fuzzing;

/// <summary>Replays the inputs of the fuzzer, which needs neither AFL++ nor instrumented code.</summary>
public sealed class FuzzCorpusTests
{
    public static TheoryData<string> TargetNames => [.. FuzzTarget.All.Select(target => target.Name)];

    [Theory]
    [MemberData(nameof(TargetNames))]
    public void Every_seed_is_well_formed(string name)
    {
        var target = FuzzTarget.Get(name);
        var seeds = target.CreateSeeds().ToList();

        Assert.NotEmpty(seeds);
        Assert.All(seeds, seed => Assert.True(target.Run(seed)));
    }

    [Theory]
    [MemberData(nameof(TargetNames))]
    public void No_input_of_the_corpus_fails(string name)
    {
        var target = FuzzTarget.Get(name);
        var inputs = new CorpusFile(Repository.GetFullPath("."), target).Read();

        Assert.All(inputs, input => target.Run(input));
        Assert.True(inputs.Exists(target.Run), $"The corpus is outdated. Run ./test fuzz {name} --save-corpus.");
    }
}
