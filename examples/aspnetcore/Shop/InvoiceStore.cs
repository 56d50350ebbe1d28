namespace Shop;

public sealed record Invoice(int Order, long Number, string? Email, bool IsMailed = false);

/// <summary>Stands for the database that all servers share. Each method would be one transaction.</summary>
public sealed class InvoiceStore
{
    private readonly Lock _transaction = new();
    private readonly Dictionary<int, Invoice> _invoices = [];
    private readonly Dictionary<int, long> _highestTokens = [];

    /// <summary>Also records the token, so that an earlier holder cannot write between this read and the caller's write.</summary>
    public Invoice? FindForUpdate(int order, long fencingToken)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        Fence(order, fencingToken);
        return _invoices.GetValueOrDefault(order);
    }

    public void Save(Invoice invoice, long fencingToken)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        Fence(invoice.Order, fencingToken);
        _invoices[invoice.Order] = invoice;
    }

    public Invoice? Find(int order)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        return _invoices.GetValueOrDefault(order);
    }

    public Invoice[] List()
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        return [.. _invoices.Values];
    }

    public void MarkMailed(int order)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        _invoices[order] = _invoices[order] with { IsMailed = true };
    }

    public void EraseUsedAddresses()
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        foreach (Invoice invoice in List().Where(invoice => invoice.IsMailed))
        {
            _invoices[invoice.Order] = invoice with { Email = null };
        }
    }

    /// <summary>
    /// Rejects a server that stalled and lost its lock. In SQL, this statement must change one row:
    /// <c>UPDATE orders SET token = @token WHERE id = @order AND @token >= token</c>.
    /// </summary>
    private void Fence(int order, long fencingToken)
    {
        if (fencingToken < _highestTokens.GetValueOrDefault(order))
        {
            throw new StaleTokenException(order);
        }

        _highestTokens[order] = fencingToken;
    }
}

public sealed class StaleTokenException(int order) : Exception($"A later request has taken over the lock of order {order}.");
