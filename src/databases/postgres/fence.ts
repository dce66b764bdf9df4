/** The settings with which a primary acknowledges no write. A client can overrule either for its session. No standby has this name. */
export const FENCED = { default_transaction_read_only: 'on', synchronous_standby_names: 'fenced' };
