using System.ComponentModel;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.ValueGeneration;

namespace Ordo.EntityFrameworkCore;

/// <summary>Records when each document is added, because the change tracker does not keep that order.</summary>
/// <remarks>This class is public only because the source code of a compiled model refers to it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AdditionOrderGeneratorFactory : ValueGeneratorFactory
{
    /// <inheritdoc/>
    public override ValueGenerator Create(IProperty property, ITypeBase typeBase) => new Generator();

    private sealed class Generator : ValueGenerator<long>
    {
        public override bool GeneratesTemporaryValues => false;

        public override long Next(EntityEntry entry) =>
            OrdoOptionsExtension.GetNumberer(entry.Context).Timestamps.Next() | DocumentEntry.UnsavedFlag;
    }
}
