using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>What a <see cref="DocumentBuilder{TContext, TEntity}"/> has configured. Null means not set.</summary>
internal sealed class DocumentRule
{
    public Func<object, DbContext, string>? GetSequence { get; set; }

    /// <summary>
    /// Whether <see cref="GetSequence"/> may give another name for the same entity in another context.
    /// </summary>
    public bool SequenceUsesContext { get; set; }

    /// <summary>The name that <see cref="GetSequence"/> always returns, or null if the application computes it.</summary>
    public string? FixedSequence { get; set; }

    public Func<object, DbContext, SequenceOptions>? GetOptions { get; set; }

    public Func<object, bool>? IsFinal { get; set; }

    public Func<EntityEntry, string?>? GetTenant { get; set; }

    public Func<object, string?>? GetReference { get; set; }

    public Func<object, object?, DocumentStore, CancellationToken, Task>? Chain { get; set; }

    public Func<object, DocumentStore, CancellationToken, Task>? OnNumbered { get; set; }

    public bool HasCallbacks => Chain is not null || OnNumbered is not null;
}
