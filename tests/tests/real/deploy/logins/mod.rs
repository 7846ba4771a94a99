//! The logins of endpoints, with the program, the printed roles and the tokens of a real API server.

mod cloud;
mod flows;
mod site;
mod teams;
mod vendors;
