namespace Ordo.Fuzzer;

/// <summary>Lets several small targets share one run. The first byte of an input selects the target.</summary>
/// <param name="targets">Add new targets at the end, because the corpus refers to their indexes.</param>
internal sealed class TargetGroup(params FuzzTarget[] targets) : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        targets.SelectMany((target, index) => target.CreateSeeds().Select(seed => (byte[])[(byte)index, .. seed]));

    public override void Dispose()
    {
        Array.ForEach(targets, target => target.Dispose());
        base.Dispose();
    }

    protected override bool Execute(byte[] input) =>
        input is [var index, .. var rest] && index < targets.Length && targets[index].Run(rest);
}
